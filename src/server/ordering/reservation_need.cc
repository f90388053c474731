#include "server/ordering/reservation_need.h"

#include <utility>

namespace steward::ordering {
namespace {

// A server is busy while it commits so many batches in this time. The ticks of agreed time are
// fewer.
constexpr std::size_t kBusyBatches = 4;
constexpr Duration kBusyTime = 750ms;

}  // namespace

// A lone server has no next view, so it would abstain for ever.
bool ReservationNeed::is_possible() const {
  return epoch_.site().protocol == LocalProtocol::kPbft && epoch_.site().servers.size() > 1;
}

void ReservationNeed::on_committed(std::size_t batches) {
  commit_times_.insert(commit_times_.end(), batches, box_.now());
  while (commit_times_.size() > kBusyBatches) commit_times_.pop_front();
}

// A quiet server has few syncs to save, and without a reservation its crash costs no view change.
// An older release would not abstain, so a server reserves only once none can open its store.
std::optional<agreement::ReserveNumbers> ReservationNeed::follow(Rules rules) {
  const bool is_busy =
      commit_times_.size() == kBusyBatches && box_.now() - commit_times_.front() < kBusyTime;
  const bool is_wanted = is_busy && !is_stopping_ && rules.is(Rules::newest()) && is_possible();
  if (std::exchange(reserves_, is_wanted) == is_wanted) return std::nullopt;
  return agreement::ReserveNumbers{is_wanted};
}

}  // namespace steward::ordering
