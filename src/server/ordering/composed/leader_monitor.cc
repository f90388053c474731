#include "server/ordering/composed/leader_monitor.h"

#include <utility>

#include "common/check.h"
#include "server/ordering/composed/spare_events.h"
#include "server/ordering/counters.h"
#include "wire/limits.h"

namespace steward::ordering {

LeaderMonitor::LeaderMonitor(const EpochConfig& epoch, const site::EventQueue& queue,
                             const Transit& transit, ShownEvents& shown, step::Outbox& box)
    : epoch_(epoch),
      queue_(queue),
      transit_(transit),
      shown_(shown),
      box_(box),
      timer_(step::TimerClass::kWatch, box) {}

void LeaderMonitor::finish_step(bool holds_back) {
  const bool is_alone = epoch_.site().servers.size() == 1 && epoch_.cluster.sites.size() == 1;
  if (!timer_.is_running() && !queue_.empty() && (!is_alone || holds_back)) timer_.start(tick());
}

bool LeaderMonitor::on_timer(const agreement::Progress& now, Duration extra_delay, bool judges) {
  timer_.on_fired();
  bool is_starved = false;
  std::map<std::uint64_t, Watched> watched;
  std::set<std::uint64_t> to_share;
  for (const site::EventQueue::Waiting& one : queue_.waiting(0)) {
    const auto known = watched_.find(one.stamp);
    if (known == watched_.end() || one.held_back) {
      watched[one.stamp] = {Duration(0), now.committed, std::nullopt};
      continue;
    }
    Watched& queue = watched[one.stamp] = known->second;
    if (one.dropped) continue;
    queue.age += tick();
    if (should_share(one, queue, now.committed, extra_delay)) {
      to_share.insert(one.stamp);
      queue.shared = queue.age;
    }
    if (queue.age >= epoch_.cluster.timeouts.fair && now.committed > queue.committed) {
      is_starved = true;
    }
  }
  watched_ = std::move(watched);
  share_with_site(to_share);
  if (!is_starved || now.changing || now.leader == epoch_.self.server || !judges) return false;
  box_.count(counters::kLeaderCensors);
  watched_.clear();
  return true;
}

// The leader, or most servers, may not know of the event. If nothing is ordered at all, they have
// to learn of it soon, because one server alone cannot replace a leader.
bool LeaderMonitor::should_share(const site::EventQueue::Waiting& waiting, const Watched& watched,
                                 Sequence committed, Duration extra_delay) const {
  const std::size_t bytes = waiting.data ? waiting.data->ByteSizeLong() : waiting.first_bytes;
  const Duration travel =
      bytes < wire::kBulkBytes ? Duration(0) : wire::BulkTimes::within(transit_.expected_bytes());
  const Duration postponed =
      waiting.is_spare ? spare_event_wait(epoch_.cluster.timeouts) : Duration(0);
  const Duration waited = watched.age - travel - postponed;
  const Duration share_after = epoch_.cluster.timeouts.view_change / 2;
  if (watched.shared) return waited - *watched.shared >= share_after + extra_delay;
  const bool stands_still = committed == watched.committed && waited > Duration(0);
  return stands_still || waited >= share_after;
}

void LeaderMonitor::on_new_view(ServerIndex leader) {
  watched_.clear();
  if (leader == epoch_.self.server) return;
  for (const site::EventQueue::Waiting& one : queue_.waiting(limits::kMaxForwardUpdates)) {
    shown_.show(one, {box_.in_site(leader)}, false);
  }
}

void LeaderMonitor::share_with_site(const std::set<std::uint64_t>& stamps) {
  if (stamps.empty()) return;
  for (const site::EventQueue::Waiting& one : queue_.waiting(site::EventQueue::kOldest)) {
    if (stamps.contains(one.stamp)) shown_.show(one, box_.others(), true);
  }
}

void LeaderMonitor::check_invariants() const {
  const bool has_peers = epoch_.site().servers.size() > 1;
  STEWARD_CHECK(!has_peers || timer_.is_running() || queue_.empty());
}

}  // namespace steward::ordering
