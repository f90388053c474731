// What a server of Steward does with clients' updates (SPEC 1.12). They go to the representative of
// the leader site at once. What is not executed after T0 is told to all of the site and to its
// counterparts in the others (Pending_Notice), so that a quorum of each knows of it, and its
// time-outs run.

#include <utility>

#include "common/probe.h"
#include "replica/steward_server.h"

namespace steward::replica {
namespace {

// Updates for the representative are gathered for so long while others are on their way.
constexpr Duration kGatherFor = 2ms;
// Ticks of the watch in T0: what has waited for more than one is late.
constexpr int kLookAtWaitingPart = 2;
// Of what is late others are told so much at a time, and one update in any case: enough for their
// time-outs to run. Whoever knows of more sends that to each new leader, over the same links.
constexpr std::size_t kToldBytes = 32 << 10;
// While the site agrees on a batch, the next one waits until it is this full: half.
constexpr std::size_t kFullEnough = 2;

}  // namespace

void StewardServer::on(step::ConnectionId connection, const verify::CheckedUpdate& in) {
  if (answers_.answer_executed(connection, {in.client, in.session, in.timestamp}, in.origin))
    return;
  take(in, self_.site, true);
  const site::UpdateKey key{in.client, in.session, in.timestamp};
  answers_.asked(key, pending_.knows(key) || proposed_.contains(key));
}

void StewardServer::on(ServerId from, const verify::ForwardedUpdates& in) {
  const hierarchy::Progress now = core_->progress();
  if (in.overdue && from.site == self_.site && now.leader == self_) {
    for (const verify::CheckedUpdate& update : in.updates) hurry(update, from.server);
    return;
  }
  // Whoever forwards within a site tells all of it, and the representative.
  const bool pass_on = from.site != self_.site && now.leader_site == self_.site;
  for (const verify::CheckedUpdate& update : in.updates) take(update, from.site, pass_on);
}

// Kept until it is executed, wherever it is known: the next representative may need it.
void StewardServer::take(const verify::CheckedUpdate& update, SiteId from, bool pass_on) {
  const site::UpdateKey key{update.client, update.session, update.timestamp};
  if (execution_.settled(key)) return count(ordering::counters::kUpdateExecuted);
  if (proposed_.contains(key)) return count(ordering::counters::kUpdateBeingOrdered);
  transit_.saw(update.encoded.size());
  if (pending_.add(key, update.encoded, from, false) == site::PendingUpdates::Added::kFull) {
    return count(ordering::counters::kTooManyWaiting);
  }
  notices_.add(key, from != self_.site);
  if (pass_on && core_->progress().leader != self_) forward(update.encoded);
}

void StewardServer::hurry(const verify::CheckedUpdate& update, ServerIndex by) {
  const site::UpdateKey key{update.client, update.session, update.timestamp};
  if (execution_.settled(key)) return;
  transit_.saw(update.encoded.size());
  if (!pending_.hurry(key, update.encoded, by)) count(ordering::counters::kTooManyOverdue);
}

void StewardServer::forget(const wire::Batch& batch) {
  for (const Bytes& item : batch.items) {
    const auto key = site::update_key(item);
    if (!key) continue;
    // An update that skips a timestamp is ordered and not executed. The leader has done its work.
    if (pending_.knows(*key) && !execution_.settled(*key)) served_ = true;
    notices_.forget(*key);
    pending_.forget(*key);
    proposed_.erase(*key);
    window_.forget(*key);
  }
}

void StewardServer::forget_settled() {
  const auto settled = [this](const site::UpdateKey& key) { return execution_.settled(key); };
  pending_.forget_if(settled);
  window_.forget_if(settled);
  notices_.forget_if([this](const site::UpdateKey& key) { return !pending_.knows(key); });
  std::erase_if(proposed_, [&](const auto& entry) { return settled(entry.first); });
}

// --- to others

void StewardServer::forward(Bytes update) {
  to_forward_.push_back(std::move(update));
  if (!forward_timer_) flush_forward();
}

void StewardServer::flush_forward() {
  if (to_forward_.empty()) return;
  const ServerId leader = core_->progress().leader;
  const std::vector<Bytes> updates = std::exchange(to_forward_, {});
  if (leader != self_) send_updates({leader}, updates);
  forward_timer_ = true;
  set_timer(step::timer_id(step::TimerClass::kForward), kGatherFor);
}

// A new leader may not know what waits here, and what this server proposed before may be lost.
void StewardServer::follow_leader() {
  const hierarchy::Progress now = core_->progress();
  if (now.view == followed_view_ && now.leader == followed_leader_) return;
  const bool same_leader =
      now.leader == followed_leader_ && now.view.global == followed_view_.global;
  followed_view_ = now.view;
  followed_leader_ = now.leader;
  together_.change_views();
  for (const auto& [key, update] : std::exchange(proposed_, {})) pending_.put_back(key, update);
  pending_.new_leader();
  window_.new_leader();
  const bool far = now.leader.site != self_.site;
  if (now.leader == self_ || (far && same_leader)) return;
  std::vector<Bytes> updates = pending_.waiting();
  // Each site sends the updates of its own clients across the wide area.
  std::erase_if(updates, [&](const Bytes& update) {
    const auto key = site::update_key(update);
    return far && key && notices_.relayed(*key);
  });
  send_updates({now.leader}, updates);
}

// --- the representative of the leader site

void StewardServer::propose() {
  const OrderingConfig& ordering = config_.ordering;
  const std::size_t most = updates_per_proposal(ordering);
  while (!pending_.empty() && core_->can_propose()) {
    const bool full_enough = pending_.bytes() >= ordering.max_batch_bytes / kFullEnough ||
                             pending_.size() >= most / kFullEnough;
    if (core_->progress().busy && !full_enough) return;
    std::vector<Bytes> items = pending_.take(most, ordering.max_batch_bytes, &window_);
    if (items.empty()) break;
    for (const Bytes& item : items) {
      if (const auto key = site::update_key(item)) proposed_.emplace(*key, item);
    }
    step_core(hierarchy::Propose{wire::make_batch(std::move(items))});
  }
  if (!log_is_full() && (!empty_due_ || !proposed_.empty())) return;
  if (core_->can_propose()) empty_due_ = false;
  while (core_->can_propose()) step_core(hierarchy::Propose{wire::make_batch({})});
}

// --- whoever leads is watched

void StewardServer::expect_work() {
  // A leader site that recovers cannot order the batches for which it waits.
  const SiteId leader_site = core_->progress().leader_site;
  start_wait_.forget_recovering_but(leader_site);
  const bool is_leaderless = leader_site != self_.site && start_wait_.is_recovering(leader_site);
  const bool expected = !pending_.empty() || !proposed_.empty() || empty_due_ || is_leaderless;
  if (expected != std::exchange(work_expected_, expected)) {
    step_core(hierarchy::WorkExpected{expected});
  }
  if (pending_.empty() || std::exchange(late_timer_, true)) return;
  set_timer(step::timer_id(step::TimerClass::kLate),
            config_.timeouts.client_retry / kLookAtWaitingPart);
}

void StewardServer::follow_term() {
  if (!term_.is_enabled()) return;
  const hierarchy::Progress now = core_->progress();
  term_.follow(now.view.local, now.aru);
  const bool is_over = term_.has_expired() && term_.is_busy();
  if (is_over != std::exchange(is_term_over_, is_over)) step_core(hierarchy::TermOver{is_over});
}

void StewardServer::watch_updates() {
  const Duration tick = config_.timeouts.client_retry / kLookAtWaitingPart;
  const auto patience = static_cast<std::uint32_t>(config_.timeouts.fair / tick);
  forget_settled();
  window_.pass(tick);
  notices_.tick();
  const auto for_bulk =
      static_cast<std::uint32_t>(2 * transit_.times().across(transit_.expected_bytes()) / tick);
  site::PendingUpdates::Tick waited = pending_.tick(execution_.executed(), patience, for_bulk);
  announce(waited.to_leader);
  const hierarchy::Progress now = core_->progress();
  if (now.leader_site != self_.site || now.leader == self_) return;
  send_updates({now.leader}, waited.overdue, true);
  if (!waited.starved) return;
  probe<"representative suspected of censoring">();
  count(ordering::counters::kRepresentativeCensors);
  step_core(hierarchy::SuspectRepresentative{});
}

void StewardServer::announce(const std::vector<Bytes>& late) {
  std::vector<Bytes> near;
  std::vector<Bytes> far;
  std::size_t bytes = 0;
  for (const Bytes& update : late) {
    if (std::exchange(bytes, bytes + update.size()) > kToldBytes) break;
    near.push_back(update);
    if (const auto key = site::update_key(update); key && notices_.take(*key))
      far.push_back(update);
  }
  send_updates(others(), near);
  std::vector<ServerId> elsewhere;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    const auto servers = static_cast<ServerIndex>(config_.sites[site].servers.size());
    if (site == self_.site) continue;
    // Every server of a larger site needs a sender, or its f faults could be all that are told.
    const auto step = static_cast<ServerIndex>(site_.servers.size());
    for (ServerIndex server = self_.server % servers; server < servers; server += step) {
      elsewhere.push_back({site, server});
    }
  }
  send_updates(elsewhere, far);
}

void StewardServer::answer_clients() {
  for (wire::Reply& reply : execution_.take_replies()) answers_.tell(std::move(reply));
  answers_.schedule_waiting();
}

void StewardServer::on(step::ConnectionId connection, const wire::StatusRequest& in) {
  wire::StatusReply reply = status();
  reply.set_state_digest(execution_.digest().str());
  answers_.tell_status(connection, in.id(), std::move(reply));
}

// There is no order of events in the site that a renewal could go by.
void StewardServer::on(step::ConnectionId connection, const verify::RefreshOrdered& in) {
  count(ordering::counters::kNoRenewal);
  step::ToClient answer{connection, {}, {}};
  wire::RefreshReply* reply = answer.message.mutable_refresh_reply();
  reply->set_id(in.id);
  reply->set_share_epoch(share_->epoch());
  out_.to_clients.push_back(std::move(answer));
}

}  // namespace steward::replica
