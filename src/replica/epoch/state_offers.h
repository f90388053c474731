// Gives the initial, the marked and the final states of an epoch to the members that fetch them
// (state_pull.h), within the cluster's transfer rate. Not thread-safe.
#pragma once

#include <array>
#include <map>

#include "state/state_donor.h"
#include "step/timer.h"

namespace steward::replica {

class StateOffers {
 public:
  // `box` outlives it.
  StateOffers(const ClusterConfig& config, step::Outbox& box);

  void keep_initial(Sequence position, state::Pages pages);
  void forget_initial() { donors_[kInitial].forget_all(); }
  void keep(Sequence position, state::Pages pages);  // a marked or the final state
  void forget();                                     // all of those
  void list_in(wire::EpochReply& reply) const;       // the newest of those

  // The caller lets only members ask, which bounds the number of askers.
  void on_request(step::ConnectionId connection, const Bytes& asker,
                  const wire::StateRequest& request);
  void on_timer();  // TimerClass::kHandover

 private:
  // Newer states must not displace the initial one.
  static constexpr std::size_t kInitial = 0;
  static constexpr std::size_t kLater = 1;

  void send(state::StateDonor::Answers answers);

  step::Outbox& box_;
  step::Timer timer_;
  std::array<state::StateDonor, 2> donors_;
  std::map<Sequence, crypto::Digest> digests_;
  std::map<Bytes, ServerIndex> askers_;
  std::map<ServerIndex, step::ConnectionId> connections_;  // the last of each
};

}  // namespace steward::replica
