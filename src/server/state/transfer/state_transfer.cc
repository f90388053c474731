#include "server/state/transfer/state_transfer.h"

#include <utility>

#include "common/check.h"
#include "server/step/unusable_snapshot.h"

namespace steward::state {

void StateTransfer::open(const step::layout::Stored& stored) {
  ReportedState& reported = snapshots_.reported();
  reported.open(stored.reported);
  if (!reported.pages()) return;
  if (!reported.has_holes()) return hold(reported.sequence(), *reported.pages());
  // The server cannot install it yet, but its peers may need the ranges that are intact here.
  damaged_ = reported.sequence();
  snapshots_.keep_wide(damaged_, *reported.pages());
}

// The server fetches the initial state of an epoch by itself. The ordering drops a state that is
// not held in the step in which it fetches it again, so a damaged one never leaves the store.
void StateTransfer::fetch_wide(const wire::StableCheckpoint& certificate, ServerId first_source) {
  const Sequence sequence = certificate.sequence();
  if (sequence == 0) return;
  const auto kept = snapshots_.kept(true).find(sequence);
  if (sequence == damaged_ && kept != snapshots_.kept(true).end()) {
    snapshots_.reported().put(sequence, kept->second);
  }
  snapshots_.fetch_wide(certificate, first_source);
}

step::Fetched StateTransfer::on_answer(ServerId from, const wire::StateAnswer& answer) {
  return take(snapshots_.on(from, answer));
}

step::Fetched StateTransfer::on_timer(bool wide) {
  step::Fetched fetched = take(snapshots_.on_fetch_timer(wide));
  fetched.is_tick = true;
  return fetched;
}

step::Fetched StateTransfer::take(Snapshots::Outcome outcome) {
  step::Fetched fetched{outcome.wide, outcome.gone};
  if (!outcome.snapshot) return fetched;
  fetched.certificate = outcome.snapshot->certificate;
  fetched.next = outcome.snapshot->next;
  if (outcome.wide) {
    hold(fetched.certificate->sequence(), std::move(outcome.snapshot->pages));
  } else {
    fetched_ = std::move(outcome.snapshot);
  }
  return fetched;
}

void StateTransfer::hold(Sequence sequence, Pages pages) {
  snapshots_.keep_wide(sequence, pages);
  execution_.pages().hold(sequence, std::move(pages));
}

// The initial state of an epoch is stored when it arrives.
void StateTransfer::store_held() {
  if (const auto& held = execution_.pages().held())
    snapshots_.reported().put(held->first, held->second);
}

void StateTransfer::drop_wide() {
  execution_.pages().forget_held();
  snapshots_.reported().erase();
}

// The pages are first brought up to date, so that the service loads only what differs.
step::OrderingPages StateTransfer::install(const PageChanges& changed) {
  StateFetch::Snapshot snapshot = std::exchange(fetched_, std::nullopt).value();
  snapshots_.pages().apply(changed, 0);
  execution_.pages().flush();
  replaced_ = snapshots_.replace(std::move(snapshot.pages));
  step::require_loaded(execution_.pages().load(&replaced_));
  const auto digest = crypto::Digest::from(snapshot.certificate.digest());
  STEWARD_CHECK(digest.has_value());
  snapshots_.installed(snapshot.certificate.sequence(), *digest);
  return ordering_pages();
}

void StateTransfer::replace_stored() {
  StateFetch::Snapshot snapshot = std::exchange(fetched_, std::nullopt).value();
  snapshots_.replace(std::move(snapshot.pages));
  snapshots_.installed(snapshot.certificate.sequence(), snapshots_.pages().root());
}

void StateTransfer::discard() {
  fetched_.reset();
  snapshots_.forget_fetched();
}

step::OrderingPages StateTransfer::ordering_pages() const {
  return snapshots_.pages().range(0, kExecutionPage);
}

step::OrderingPages StateTransfer::sessions_at(Sequence checkpoint) const {
  const auto kept = snapshots_.kept(true).find(checkpoint);
  const bool is_kept = kept != snapshots_.kept(true).end();
  if (checkpoint == 0 ? !execution_.pages().initial() : !is_kept) return {};
  PageSet state;
  state.replace(checkpoint == 0 ? *execution_.pages().initial() : kept->second);
  step::OrderingPages pages;
  for (const PageKey key : {kExecutionPage, kChangePage}) {
    if (const StoredPage* page = find_page(state.pages(), key)) pages[key] = *page->content;
  }
  wire::ExecutionPage execution;
  ClientTable table(execution_.sessions().table().limits());
  const bool loaded =
      execution.ParseFromString(pages.at(kExecutionPage)) &&
      table.load(state.range(kTablePages, kRecordsPages), execution.base() + execution.sequence());
  STEWARD_CHECK(loaded);
  if (Rules(execution.rules()).has(Feature::kBoundedTablePages)) table.bound_pages();
  table.drop_results();
  for (auto& [key, content] : table.collect()) {
    if (content) pages[kTablePages + key] = std::move(*content);
  }
  return pages;
}

void StateTransfer::check_invariants() const { STEWARD_CHECK(!fetched_ && replaced_.empty()); }

}  // namespace steward::state
