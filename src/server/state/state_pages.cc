#include "server/state/state_pages.h"

#include "common/check.h"
#include "server/state/state_conversion.h"
#include "server/step/unusable_snapshot.h"
#include "service/built_in.h"
#include "storage/records/tree.h"

namespace steward::state {
namespace {

constexpr std::size_t kMostMarkedStates = 3;

}  // namespace

void StatePages::set_rules(Rules rules) {
  STEWARD_CHECK(rules.is_known());  // The service must not learn of any other version.
  const bool had_records = progress_.rules().has(Feature::kRecords);
  service_.set_rules(rules.number());
  sessions_.set_rules(rules);
  progress_.set_rules(rules);
  if (had_records || !rules.has(Feature::kRecords)) return;
  service_.use_records(Records(records::Tree(pages_.forest())));
}

void StatePages::flush() {
  pages_.apply({{kExecutionPage, progress_.encode(progress_.executed())}}, 0);
  pages_.apply(clock_.collect(), kClockPage);
  pages_.apply(progress_.collect_change(), kChangePage);
  flush_sessions();
  pages_.apply(service_.collect(), kServicePages);
  pages_.apply(admin_log_.collect(), kOrdersPage);
  pages_.apply(restore_.collect(), kRestorePage);
  pages_.apply(actions_.collect(), kActionPages);
  PageKey key = kRecordsPages;
  for (Records* one : all_records()) {
    const records::Pin pin = one->size() == 0 ? nullptr : pages_.forest()->pin(one->tree().write());
    pages_.apply({{key++, pin ? std::optional(pin->root.summary()) : std::nullopt}}, 0);
  }
  if (backlog() != nullptr) backlog_.flush(pages_);
}

site::BacklogStore* StatePages::backlog() {
  const bool has_room = progress_.rules().has(Feature::kRecords) &&
                        kRecordsPages + all_records().size() <= kBacklogPage;
  return has_room ? &backlog_ : nullptr;
}

bool StatePages::load(const Pages* before) {
  digest_.reset();
  const std::optional<Rules> stored = progress_.load(pages_.range(kExecutionPage, kTablePages),
                                                     pages_.range(kChangePage, kRestorePage));
  if (!stored || !clock_.load(pages_.range(kClockPage, kChangePage))) return false;
  if (!stored->is(progress_.rules())) {
    set_rules(*stored);
    before = nullptr;  // The service no longer holds what those pages say.
  }
  if (!sessions_.load(pages_.range(kTablePages, kRecordsPages))) return false;
  const Restore::Loaded restore = restore_.load();
  if (restore == Restore::Loaded::kMalformed || !load_records()) return false;
  if (restore == Restore::Loaded::kReplaced) before = nullptr;
  if (!admin_log_.load(pages_.range(kOrdersPage, kServicePages))) return false;
  if (!actions_.load(pages_.range(kActionPages, kLogPages)) || !action_log_.load()) return false;
  // The service is still in its first state, whose pages it may not be able to load. The start of
  // a graph changes that state without an update.
  const bool may_be_converted = progress_.rules().has(Feature::kChangeableAccountability) &&
                                built_in_of(service_).changes_accountability();
  if (!may_be_converted && restore_.has_spared_service(updates_of_clients(progress_, clock_))) {
    return true;
  }
  const auto take = [this](const PageChanges& changes) { return service_.load_changes(changes); };
  if (before != nullptr && visit_differences(*before, pages_.pages(), kServicePages, take)) {
    return true;
  }
  return service_.load(pages_.range(kServicePages, 0));
}

std::vector<Records*> StatePages::all_records() {
  if (!progress_.rules().has(Feature::kRecords)) return {};
  std::vector<Records*> all = service_.records_of_state();
  for (Records* staged : restore_.staged()) all.push_back(staged);
  STEWARD_CHECK(all.size() <= 1U << kGroupBits);
  return all;
}

bool StatePages::load_records() {
  PageKey key = kRecordsPages;
  for (Records* one : all_records()) {
    const StoredPage* page = find_page(pages_.pages(), key++);
    if (page != nullptr && !page->records) return false;
    one->tree().become(page == nullptr ? records::Root() : page->records->root);
  }
  return backlog() == nullptr || backlog_.load(pages_.pages());
}

// Anyone may ask for the digest at any time, so it is computed once for each sequence number.
crypto::Digest StatePages::digest() {
  if (!known_digest()) {
    flush();
    digest_.emplace(progress_.executed(), pages_root(without_backlog()));
  }
  return digest_->second;
}

Pages StatePages::shared() {
  (void)digest();  // This brings the pages up to date.
  return without_backlog();
}

Pages StatePages::without_backlog() {
  const Pages& all = pages_.pages();
  Pages pages(all.lower_bound(group_of(kExecutionPage)), all.end());
  if (backlog() == nullptr || find_page(pages, kBacklogPage) == nullptr) return pages;
  PageMap records = records_pages(pages);
  records.erase(kBacklogPage);
  pages.erase(kRecordsGroup);
  if (!records.empty()) pages[kRecordsGroup] = make_group(kRecordsGroup, std::move(records));
  return pages;
}

Pages StatePages::final_state() {
  PageSet state(pages_.forest());
  state.replace(shared());
  state.apply({{kExecutionPage, progress_.encode(progress_.change().ended_at())}}, 0);
  return state.pages();
}

crypto::Digest StatePages::checkpoint() {
  const crypto::Digest now = digest();
  const Sequence sequence = progress_.executed();
  if (progress_.rules().has(Feature::kComparedCheckpoints)) digests_.emplace_back(sequence, now);
  checkpoint_.emplace(sequence, shared());
  return now;
}

void StatePages::finish_batch(bool is_marked) {
  const Sequence now = progress_.position();
  if (wanted_.contains(now)) wanted_states_[now] = shared();
  if (!is_marked || !progress_.change().has_pending() || progress_.has_ended()) return;
  marked_states_[now] = shared();
  if (marked_states_.size() > kMostMarkedStates) marked_states_.erase(marked_states_.begin());
}

void StatePages::install(Sequence sequence) {
  STEWARD_CHECK(holds(sequence));
  flush();
  const Pages before = pages_.pages();
  Pages after(before.begin(), before.lower_bound(group_of(kExecutionPage)));
  after.merge(sequence == 0 ? Pages(initial_.value()) : std::exchange(held_, std::nullopt)->second);
  pages_.replace(std::move(after));
  const bool is_converted = sequence == 0 && convert_initial_state(built_in_of(service_), pages_);
  if (backlog_.bytes() > 0) backlog_.flush(pages_);
  step::require_loaded(load(is_converted ? nullptr : &before));
  if (is_converted) restore_.abandon();  // Its snapshot has the other form.
  if (sequence == 0) {
    progress_.begin_epoch();
    actions_.begin_epoch();
  }
  STEWARD_CHECK(progress_.executed() == sequence);
}

}  // namespace steward::state
