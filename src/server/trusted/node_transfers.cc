#include "server/trusted/node_transfers.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/probe.h"

namespace steward::trusted {
namespace {

// For step::Fetched::gone, which cannot name the initial state of an epoch.
Sequence as_gone(Sequence checkpoint) { return std::max<Sequence>(checkpoint, 1); }

}  // namespace

NodeTransfers::NodeTransfers(const ordering::EpochConfig& epoch, OrderTable& table,
                             NodeSnapshots& snapshots, const ExecutorReports& reports,
                             const state::ForkWatch& forks, const Relay& relay, step::Outbox& box)
    : epoch_(epoch),
      table_(table),
      snapshots_(snapshots),
      reports_(reports),
      forks_(forks),
      relay_(relay),
      box_(box),
      own_(step::timer_id(step::TimerClass::kFetch, 0), epoch.nonce << 32, box),
      sessions_(step::timer_id(step::TimerClass::kFetch, 1), epoch.nonce << 32, box) {}

void NodeTransfers::open(const step::layout::Stored& stored) {
  delivery::PageImage sessions;
  sessions.apply(stored.wide.pages, 0);
  if (sessions.digest().view() == stored.wide.marker.digest()) {
    table_.hold(stored.wide.marker.sequence(), std::move(sessions));
  }
}

step::Fetched NodeTransfers::on_answer(ServerIndex from, const wire::PagesAnswer& answer) {
  if (epoch_.site().is_executor(from)) return follow_sessions(sessions_.on_answer(from, answer));
  return follow_own(own_.on_answer(from, answer));
}

step::Fetched NodeTransfers::on_timer(bool wide) {
  return wide ? follow_sessions(sessions_.on_timer()) : follow_own(own_.on_timer());
}

// --- the site's own snapshot

void NodeTransfers::fetch(const wire::StableCheckpoint& certificate, ServerIndex first_source) {
  if (!own_.is_active()) return start_own(certificate, first_source);
  if (certificate.sequence() > next_.value_or(target_).sequence()) next_ = certificate;
}

void NodeTransfers::start_own(const wire::StableCheckpoint& certificate, ServerIndex first_source) {
  const ServerIndex nodes = epoch_.servers_of(epoch_.self.site);
  std::vector<ServerIndex> sources(nodes);
  for (ServerIndex i = 0; i < nodes; ++i) sources[i] = (first_source + i) % nodes;
  std::erase(sources, epoch_.self.server);
  if (sources.empty()) return;
  target_ = certificate;
  own_.start({target_.sequence(), target_.digest()}, sources);
}

step::Fetched NodeTransfers::follow_own(PageFetch::Outcome outcome) {
  if (outcome.pages) {
    fetched_ = std::move(outcome.pages);
    return {false, 0, target_, std::exchange(next_, std::nullopt)};
  }
  if (!outcome.has_failed) return {};
  if (!next_) return {false, target_.sequence()};
  start_own(*std::exchange(next_, std::nullopt), epoch_.self.server);
  return {};
}

step::OrderingPages NodeTransfers::install(const PageChanges& /*changed*/) {
  probe<"trusted node installs a snapshot">();
  snapshots_.install(target_.sequence(), std::exchange(fetched_, std::nullopt).value());
  return snapshots_.ordering_pages();
}

void NodeTransfers::finish_step() {
  if (!own_.is_active() || next_.value_or(target_).sequence() > snapshots_.stored().sequence)
    return;
  own_.stop();
  next_.reset();
}

// --- the sessions in the state of other sites

void NodeTransfers::fetch_wide(const wire::StableCheckpoint& certificate,
                               ServerId /*first_source*/) {
  wanted_ = certificate;
}

void NodeTransfers::stop_wide() {
  wanted_.reset();
  sessions_.stop();
}

void NodeTransfers::drop_wide() {
  table_.forget_held();
  step::layout::erase_beside(step::layout::Beside::kWide, box_.output().write);
}

step::Fetched NodeTransfers::on_offer() {
  if (!wanted_ || sessions_.is_active()) return {};
  const Sequence sequence = wanted_->sequence();
  if (auto agreed = reports_.sessions_at(sequence)) {
    std::vector<ServerIndex>& sources = agreed->sources;
    std::ranges::rotate(sources, sources.begin() + epoch_.self.server % std::ssize(sources));
    sessions_.start({sequence, agreed->offer.digest(), agreed->offer.bytes()}, sources);
    return {};
  }
  return {true, reports_.have_moved_on_from(sequence) ? as_gone(sequence) : 0};
}

// The vote that the node holds the sessions leaves after this write.
step::Fetched NodeTransfers::follow_sessions(PageFetch::Outcome outcome) {
  if (outcome.has_failed) return {true, as_gone(wanted_.value().sequence())};
  if (!outcome.pages) return {};
  probe<"trusted node fetches sessions from executors">();
  const Sequence sequence = wanted_.value().sequence();
  storage::WriteBatch& write = box_.output().write;
  step::layout::erase_beside(step::layout::Beside::kWide, write);
  step::layout::put_beside_marker(step::layout::Beside::kWide, sequence, outcome.pages->digest(),
                                  write);
  for (const auto& [key, content] : outcome.pages->contents(0, 0)) {
    step::layout::put_beside_page(step::layout::Beside::kWide, key, content, write);
  }
  table_.hold(sequence, std::move(*outcome.pages));
  return {true, 0, std::exchange(wanted_, std::nullopt)};
}

void NodeTransfers::add_status(wire::StatusReply& reply) const {
  if (own_.is_active()) reply.mutable_transfer()->set_sequence(target_.sequence());
}

void NodeTransfers::check_invariants() const {
  STEWARD_CHECK(!fetched_ && (own_.is_active() || !next_));
  STEWARD_CHECK(wanted_ || !sessions_.is_active());
}

}  // namespace steward::trusted
