#include "server/state/signal_waiters.h"

#include <algorithm>

namespace steward::state {

void SignalWaiters::add(const Bytes& client, Waiter waiter) {
  OfSignal& all = signals_[waiter.wait.signal];
  std::deque<Waiter>& own = all.by_client[client];
  std::erase_if(own, [&](const Waiter& one) { return one.connection == waiter.connection; });
  if (own.size() == kMaxOfClient) own.pop_front();
  own.push_back(waiter);
  all.lowest = std::min(all.lowest, waiter.wait.at_least);
}

std::vector<SignalWaiters::Waiter> SignalWaiters::take_reached(wire::Signal signal,
                                                               std::uint64_t value) {
  std::vector<Waiter> reached;
  OfSignal& all = signals_[signal];
  if (value < all.lowest) return reached;
  all.lowest = UINT64_MAX;
  for (auto& [client, own] : all.by_client) {
    std::erase_if(own, [&](const Waiter& one) {
      if (one.wait.at_least > value) {
        all.lowest = std::min(all.lowest, one.wait.at_least);
        return false;
      }
      reached.push_back(one);
      return true;
    });
  }
  return reached;
}

}  // namespace steward::state
