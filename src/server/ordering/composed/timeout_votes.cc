#include "server/ordering/composed/timeout_votes.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "protocol/site/machine_timers.h"
#include "protocol/site/site_vote.h"
#include "server/ordering/counters.h"

namespace steward::ordering {
namespace {

constexpr Duration kRepeatVote = 500ms;

step::TimerId host_timer(site::LmTimerId timer) {
  return step::timer_id(step::TimerClass::kLogicalMachine, timer);
}

}  // namespace

void vote_for_expiry(const wire::TimerExpired& vote, step::Outbox& box) {
  step::Outgoing message;
  message.to = box.others();
  message.to_self = true;
  message.sign = true;
  message.promise = site::is_state_vote(vote.timer());  // It says that the state is durable here.
  message.kind = wire::KIND_TIMER_EXPIRED;
  message.body = vote.SerializeAsString();
  box.output().sends.push_back(std::move(message));
}

void TimeoutVotes::arm(const site::LmTimerArm& arm) {
  std::vector<step::TimerChange>& timers = box_.output().timers;
  if (arm.timer == site::kRenewalPhaseTimer) {
    const bool stays_due = machine_.key_refresh().has_yielded();
    *epoch_.since_renewal = stays_due ? epoch_.cluster.crypto.refresh_interval : Duration(0);
  }
  if (arm.after) {
    timers.push_back({host_timer(arm.timer), first_wait(arm)});
    generations_[arm.timer] = arm.generation;
    return;
  }
  if (generation_of(arm.timer) != arm.generation) return;
  generations_.erase(arm.timer);
  votes_.erase(arm.timer);
  timers.push_back({host_timer(arm.timer), std::nullopt});
}

// The interval between renewals is measured in steps, so that the next epoch can continue it. If
// the machine arms that timer again after this server's vote, it has put the renewal off. That then
// stays due, but the server waits a whole interval, or for the next epoch, before it asks again.
std::optional<Duration> TimeoutVotes::first_wait(const site::LmTimerArm& arm) const {
  // The vote on an earlier state must not be repeated for this one.
  if (site::is_state_vote(arm.timer)) return std::nullopt;
  if (arm.timer != site::kRenewalIntervalTimer) return arm.after;
  const auto votes = votes_.find(arm.timer);
  const bool has_asked = votes != votes_.end() && votes->second.contains(epoch_.self.server);
  return has_asked && is_renewal_due() ? arm.after : kRepeatVote;
}

bool TimeoutVotes::is_renewal_due() const {
  return *epoch_.since_renewal >= epoch_.cluster.crypto.refresh_interval;
}

void TimeoutVotes::disarm_all() {
  for (const auto& [timer, generation] : std::exchange(generations_, {})) {
    box_.output().timers.push_back({host_timer(timer), std::nullopt});
  }
  votes_.clear();
  *epoch_.since_renewal = Duration(0);  // The snapshot that is being installed may skip a renewal.
}

void TimeoutVotes::on_timer(site::LmTimerId timer, bool may_vote) {
  const auto generation = generation_of(timer);
  if (!generation) return;
  if (!machine_.armed(timer, *generation)) {
    generations_.erase(timer);
    votes_.erase(timer);
    return;
  }
  wire::TimerExpired vote;
  vote.set_timer(timer);
  vote.set_generation(*generation);
  const bool is_interval = timer == site::kRenewalIntervalTimer;
  if (is_interval) *epoch_.since_renewal += kRepeatVote;
  if (may_vote && (!is_interval || is_renewal_due())) vote_for_expiry(vote, box_);
  box_.set_timer(host_timer(timer), kRepeatVote);
}

// Only each server's newest vote counts, and only for timers that exist, which bounds the table.
std::optional<wire::LmTimeout> TimeoutVotes::on_vote(ServerId from,
                                                     const verify::ExpiredTimer& in) {
  if (!machine_.has_timer(in.timer)) {
    box_.count(counters::kUnknownTimer);
    return std::nullopt;
  }
  auto& votes = votes_[in.timer];
  Vote& vote = votes[from.server];
  if (in.generation > vote.generation) vote = {in.generation, 0, {}};
  if (in.generation == vote.generation) {
    ++vote.times;
    vote.proof = in.proof;
  }
  if (!machine_.armed(in.timer, in.generation)) return std::nullopt;
  wire::LmTimeout timeout;
  timeout.set_timer(in.timer);
  timeout.set_generation(in.generation);
  for (const auto& [server, other] : votes) {
    if (other.generation == in.generation) timeout.add_proofs(other.proof);
  }
  const Quorums quorums = epoch_.site().quorums();
  std::uint32_t needed = site::is_state_vote(in.timer) ? quorums.quorum() : quorums.one_correct();
  if (machine_.site_links().lacks_forwarder(timeout)) {
    // A forwarder that is up will have voted by the time that a server repeats its vote.
    const auto is_repeated = [&in](const auto& entry) {
      return entry.second.generation == in.generation && entry.second.times > 1;
    };
    if (std::ranges::none_of(votes, is_repeated)) return std::nullopt;
    needed = quorums.quorum();
  }
  if (static_cast<std::uint32_t>(timeout.proofs_size()) < needed) return std::nullopt;
  return timeout;
}

std::optional<std::uint64_t> TimeoutVotes::generation_of(site::LmTimerId timer) const {
  const auto found = generations_.find(timer);
  return found == generations_.end() ? std::nullopt : std::optional(found->second);
}

bool TimeoutVotes::has_voted(site::LmTimerId timer) const {
  const auto votes = votes_.find(timer);
  if (votes == votes_.end()) return false;
  const auto own = votes->second.find(epoch_.self.server);
  return own != votes->second.end() && machine_.armed(timer, own->second.generation);
}

void TimeoutVotes::check_invariants() const {
  for (const auto& [timer, votes] : votes_) {
    STEWARD_CHECK(votes.size() <= epoch_.site().servers.size());
  }
}

}  // namespace steward::ordering
