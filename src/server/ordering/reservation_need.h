// ReservationNeed decides when a server reserves sequence numbers
// (docs/protocols/agreement.md#one-sync-for-a-round). It is not thread-safe.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>

#include "protocol/agreement/core.h"
#include "server/ordering/epoch_config.h"
#include "server/step/outbox.h"

namespace steward::ordering {

class ReservationNeed {
 public:
  // Both references outlive this object.
  ReservationNeed(const EpochConfig& epoch, const step::Outbox& box) : epoch_(epoch), box_(box) {}

  // This returns false if the site's servers never reserve.
  bool is_possible() const;
  void on_committed(std::size_t batches);
  // The server stops after this step.
  void prepare_stop() { is_stopping_ = true; }
  // This returns the event to step if the core has to begin or stop reserving.
  std::optional<agreement::ReserveNumbers> follow(Rules rules);

 private:
  const EpochConfig& epoch_;
  const step::Outbox& box_;
  std::deque<Duration> commit_times_;  // These are of the last few batches.
  bool is_stopping_ = false;
  bool reserves_ = false;
};

}  // namespace steward::ordering
