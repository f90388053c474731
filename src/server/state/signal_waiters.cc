#include "server/state/signal_waiters.h"

#include <algorithm>

namespace steward::state {

void SignalWaiters::add(Waiter waiter) {
  OfSignal& all = signals_[waiter.wait.signal];
  std::uint64_t& turn = all.turns[waiter.connection];
  all.by_turn.erase(turn);
  turn = ++last_turn_;
  all.by_turn.emplace(turn, waiter);
  all.lowest = std::min(all.lowest, waiter.wait.at_least);
  if (all.by_turn.size() <= kMaxWaiters) return;
  all.turns.erase(all.by_turn.begin()->second.connection);
  all.by_turn.erase(all.by_turn.begin());
}

std::vector<SignalWaiters::Waiter> SignalWaiters::take_reached(wire::Signal signal,
                                                               std::uint64_t value) {
  std::vector<Waiter> reached;
  OfSignal& all = signals_[signal];
  if (value < all.lowest) return reached;
  all.lowest = UINT64_MAX;
  std::erase_if(all.by_turn, [&](const auto& entry) {
    const Waiter& one = entry.second;
    if (one.wait.at_least > value) {
      all.lowest = std::min(all.lowest, one.wait.at_least);
      return false;
    }
    reached.push_back(one);
    all.turns.erase(one.connection);
    return true;
  });
  return reached;
}

}  // namespace steward::state
