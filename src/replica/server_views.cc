// How a server watches over the leader of its site: it tells the local protocol what waits to be
// ordered, sees to it that all know of what waits long, and suspects a leader that passes over a
// client or a link (docs/protocols/view-changes.md). The updates of a client of another site are
// ordered there when the leader site is late with them; how long they waited here until then adds
// up, until the leader orders one.

#include <algorithm>

#include "common/check.h"
#include "common/probe.h"
#include "replica/composed_server.h"
#include "wire/limits.h"

namespace steward::replica {
namespace {

// Parts of the time-out. Waiting queues are looked at often: whoever is told of work that stands
// still gives up on the leader that much later than who knew it from the beginning.
constexpr int kWatchPart = 32;
constexpr int kSharePart = 2;

}  // namespace

// Work for which the leader is responsible. Not while a snapshot is fetched: what waits here may
// have been executed in it.
void ComposedServer::expect_work() {
  const auto armed = [this](std::uint64_t timer, std::uint64_t generation) {
    return machine_.armed(timer, generation);
  };
  queue_.forget_timeouts_unless(armed);
  const bool expected = (queue_.has_work() || empty_due_ || answer_waits()) && !lags();
  if (expected != std::exchange(work_expected_, expected)) {
    step_core(agreement::WorkExpected{expected});
    follow_view();
  }
  const bool alone = site_.servers.size() == 1 && config_.sites.size() == 1;
  if (watch_timer_ || queue_.empty() || (alone && !window_.holds_back())) return;
  watch_timer_ = true;
  set_timer(step::timer_id(step::TimerClass::kWatch), config_.timeouts.view_change / kWatchPart);
}

// A server cannot return to a view that it has left, so all have to agree on what is progress.
void ComposedServer::follow_term() {
  if (!term_.is_enabled()) return;
  const agreement::Progress now = core_->progress();
  if (now.changing) return;
  term_.follow(now.view, now.committed);
  if (term_.has_expired() && now.committed > now.bound) {
    step_core(agreement::SuspectLeader{now.view});
  }
}

// A new leader may order anew what a former one drew and lost, and gets what waits here.
void ComposedServer::follow_view() {
  const agreement::Progress now = core_->progress();
  if (now.changing || now.view == followed_view_) return;
  followed_view_ = now.view;
  watched_.clear();
  proposed_ = 0;
  queue_.forget_drawn();
  window_.new_leader();
  for (const auto& [site, link] : machine_.links()) {
    queue_.forget_site_data(site, link.next_in(), link.last_ack_number());
  }
  forget_settled();
  if (now.leader == self_.server) return;
  for (const site::EventQueue::Waiting& one : queue_.waiting(limits::kMaxForwardUpdates)) {
    share(one, {in_site(now.leader)}, false);
  }
}

void ComposedServer::forget_settled() {
  queue_.forget_updates_if([this](const site::UpdateKey& key) {
    return machine_.knows(key) || execution_.settled(key);
  });
}

void ComposedServer::watch_queues() {
  const Duration tick = config_.timeouts.view_change / kWatchPart;
  const agreement::Progress now = core_->progress();
  forget_settled();
  forget_useless_renewals();
  watch_links(tick);
  watch_window(tick);
  const Duration for_bulk = transit_.times().within(transit_.expected_bytes());
  const Duration share_after = config_.timeouts.view_change / kSharePart;
  const Duration share_again_after = share_after + forwarder_.extra_delay();
  bool starved = false;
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
    queue.age += tick;
    // It may be that few know of it, or that the leader does not. All have to know soon where
    // nothing is ordered at all: a leader is not replaced by one server.
    const std::size_t bytes = one.data ? one.data->ByteSizeLong() : one.first_bytes;
    const Duration way = bytes < wire::kBulkBytes ? Duration(0) : for_bulk;
    const Duration since_shared = queue.age - way - queue.shared.value_or(Duration(0));
    const bool stands_still = !queue.shared && now.committed == queue.committed && queue.age > way;
    if (stands_still || since_shared >= (queue.shared ? share_again_after : share_after)) {
      to_share.insert(one.stamp);
      queue.shared = queue.age;
    }
    const bool passed_over = queue.age >= config_.timeouts.fair && now.committed > queue.committed;
    starved = starved || passed_over;
  }
  watched_ = std::move(watched);
  share_queues(to_share);
  if (!starved || now.changing || now.leader == self_.server || lags()) return;
  probe<"local leader suspected of censoring">();
  count(ordering::counters::kLeaderCensors);
  watched_.clear();
  step_core(agreement::SuspectLeader{now.view});
}

// What is held back waits for what comes over other links. Votes may also be in the way of what
// this site asked for: they are let go, since who cast them keeps what it shows. If nothing comes,
// that may be so far behind them that its sender waits for their acknowledgement, so none is held
// back until it goes on; what is lost by that the site asks for. Or a site lies: then votes for
// other views have to do as they are, one at a time, since most are of use a moment later.
void ComposedServer::watch_links(Duration tick) {
  const agreement::Progress wide = machine_.wide();
  const std::pair<View, Sequence> now{wide.installed, wide.committed};
  queue_.let_through_to([this](const wire::SiteData& data) { return machine_.shows_next(data); });
  if (now != std::exchange(links_seen_, now)) {
    links_wait_ = Duration(0);
    links_stuck_ = false;
    return;
  }
  links_wait_ += tick;
  if (links_wait_ < config_.timeouts.view_change / kSharePart) return;
  links_wait_ = Duration(0);
  links_stuck_ = true;
  queue_.let_through([this](const wire::SiteData& data) {
    return machine_.readiness(data) == site::LogicalMachine::Readiness::kOtherView;
  });
}

// May the wide core have it now?
bool ComposedServer::is_ready(const wire::SiteData& data) const {
  using Readiness = site::LogicalMachine::Readiness;
  const Readiness readiness = machine_.readiness(data);
  return readiness == Readiness::kReady || (links_stuck_ && readiness == Readiness::kBeyondWindow);
}

void ComposedServer::share_queues(const std::set<std::uint64_t>& stamps) {
  if (stamps.empty()) return;
  for (const site::EventQueue::Waiting& one : queue_.waiting(site::EventQueue::kOldest)) {
    if (stamps.contains(one.stamp)) share(one, others(), true);
  }
}

void ComposedServer::share(const site::EventQueue::Waiting& waiting,
                           const std::vector<ServerId>& to, bool overdue) {
  if (waiting.data) send(to, wire::KIND_SITE_DATA, *waiting.data);
  send_updates(to, waiting.updates, overdue);
  if (wire::LmEvent event; !waiting.renewal.empty() && event.ParseFromString(waiting.renewal)) {
    probe<"renewal message passed on">();
    send(to, wire::KIND_RENEWAL_EVENT, event);
  }
}

}  // namespace steward::replica
