#include "server/state/signal_waiters.h"

namespace steward::state {

SignalWaiters::Waiter SignalWaiters::OfSignal::take(std::uint64_t turn) {
  const Waiter waiter = by_turn.at(turn);
  by_turn.erase(turn);
  turns.erase(waiter.connection);
  by_value.erase({waiter.wait.at_least, turn});
  return waiter;
}

void SignalWaiters::add(Waiter waiter) {
  OfSignal& all = signals_[waiter.wait.signal];
  if (all.turns.contains(waiter.connection)) all.take(all.turns.at(waiter.connection));
  const std::uint64_t turn = ++last_turn_;
  all.by_turn.emplace(turn, waiter);
  all.turns.emplace(waiter.connection, turn);
  all.by_value.emplace(waiter.wait.at_least, turn);
  if (all.by_turn.size() > kMaxWaiters) all.take(all.by_turn.begin()->first);
}

std::vector<SignalWaiters::Waiter> SignalWaiters::take_reached(wire::Signal signal,
                                                               std::uint64_t value) {
  std::vector<Waiter> reached;
  OfSignal& all = signals_[signal];
  while (!all.by_value.empty() && all.by_value.begin()->first <= value) {
    reached.push_back(all.take(all.by_value.begin()->second));
  }
  return reached;
}

}  // namespace steward::state
