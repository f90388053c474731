#include "protocol/site/machine_timers.h"

#include <optional>

#include "wire/agreement.pb.h"

namespace steward::site {

std::set<ServerIndex> signers_of(const wire::LmTimeout& timeout) {
  std::set<ServerIndex> servers;
  for (const Bytes& proof : timeout.proofs()) {
    wire::SignedHeader header;
    if (header.ParseFromString(proof)) servers.insert(header.server());
  }
  return servers;
}

void MachineTimers::arm(LmTimerId timer, Duration after, LmOutputs& out) {
  armed_[timer] = {next_generation_, after};
  out.timers.push_back({timer, next_generation_++, after});
}

void MachineTimers::disarm(LmTimerId timer, LmOutputs& out) {
  const auto it = armed_.find(timer);
  if (it == armed_.end()) return;
  out.timers.push_back({timer, it->second.generation, std::nullopt});
  armed_.erase(it);
}

void MachineTimers::keep_armed(LmTimerId timer, bool wanted, Duration after, LmOutputs& out) {
  if (!wanted) return disarm(timer, out);
  if (!is_armed(timer)) arm(timer, after, out);
}

bool MachineTimers::is_armed(LmTimerId timer, std::uint64_t generation) const {
  const auto it = armed_.find(timer);
  return it != armed_.end() && it->second.generation == generation;
}

std::vector<LmTimerArm> MachineTimers::all() const {
  std::vector<LmTimerArm> arms;
  arms.reserve(armed_.size());
  for (const auto& [timer, state] : armed_) arms.push_back({timer, state.generation, state.after});
  return arms;
}

void MachineTimers::collect(wire::MachinePage& page) const {
  page.set_next_generation(next_generation_);
  for (const auto& [timer, state] : armed_) {
    wire::ArmedTimer* saved = page.add_timers();
    saved->set_timer(timer);
    saved->set_generation(state.generation);
    saved->set_after_us(static_cast<std::uint64_t>(state.after.count()));
  }
}

void MachineTimers::load(const wire::MachinePage& page) {
  next_generation_ = page.next_generation();
  armed_.clear();
  for (const wire::ArmedTimer& saved : page.timers()) {
    armed_[saved.timer()] = {saved.generation(),
                             Duration(static_cast<std::int64_t>(saved.after_us()))};
  }
}

}  // namespace steward::site
