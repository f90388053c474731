// Which timers a logical machine has, and which of them are armed.

#include "site/logical_machine.h"
#include "site/machine_timers.h"

namespace steward::site {

bool LogicalMachine::has_timer(LmTimerId timer) const {
  const auto number = static_cast<std::uint32_t>(timer);
  const LmTimerId kind = timer - number;
  if (kind == kLinkTimer) return links_.contains(number);
  if (timer == kRefreshPhaseTimer || timer == kRefreshIntervalTimer) return refresh_.possible();
  if (timer == kStartTimer || (timer >= kPatienceTimer && timer <= kEmptyTimer)) {
    return !links_.empty();
  }
  if (timer == kCheckpointTimer) return !links_.empty() || has_executors();
  if (timer == kDigestTimer) return has_executors();
  return timer == kAckTimer || timer == kPendingTimer || timer == kStateTimer ||
         timer == kStateGoneTimer || (kind == kWideTimer && number <= kMaxWideTimer);
}

bool LogicalMachine::armed(LmTimerId timer, std::uint64_t generation) const {
  if (timer == kStartTimer) return !links_.empty() && generation == memory_.starts() + 1;
  if (timer == kCheckpointTimer) {
    return application_.rules().has(Feature::kRequestedWideCheckpoint) && has_timer(timer) &&
           may_propose() && generation == wide_->progress().committed + 1;
  }
  if (timer == kDigestTimer) return awaits_digest(generation);
  const auto it = timers_.find(timer);
  return it != timers_.end() && it->second.generation == generation;
}

void LogicalMachine::arm(LmTimerId timer, Duration after, LmOutputs& out) {
  const ArmedTimer armed{next_generation_++, after};
  timers_[timer] = armed;
  out.timers.push_back({timer, armed.generation, after});
}

void LogicalMachine::disarm(LmTimerId timer, LmOutputs& out) {
  const auto it = timers_.find(timer);
  if (it == timers_.end()) return;
  out.timers.push_back({timer, it->second.generation, std::nullopt});
  timers_.erase(it);
}

void LogicalMachine::keep_armed(LmTimerId timer, bool wanted, Duration after, LmOutputs& out) {
  if (!wanted) return disarm(timer, out);
  if (!timers_.contains(timer)) arm(timer, after, out);
}

std::vector<LmTimerArm> LogicalMachine::armed_timers() const {
  std::vector<LmTimerArm> armed;
  armed.reserve(timers_.size());
  for (const auto& [timer, state] : timers_)
    armed.push_back({timer, state.generation, state.after});
  return armed;
}

}  // namespace steward::site
