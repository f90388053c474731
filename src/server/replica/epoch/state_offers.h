// Gives the initial, the marked and the final states of an epoch to the members that fetch them
// (state_pull.h), within the cluster's transfer rate. Not thread-safe.
#pragma once

#include <array>
#include <functional>
#include <map>

#include "server/replica/epoch/question_routes.h"
#include "server/state/transfer/state_donor.h"
#include "server/step/timer.h"
#include "wire/client.pb.h"

namespace steward::replica {

class StateOffers {
 public:
  // `routes` and `box` outlive it.
  StateOffers(const ClusterConfig& config, QuestionRoutes& routes, step::Outbox& box);

  // `partial` returns what this server has of a state that it is fetching, or null.
  void share(std::function<state::PartialSnapshot*(Sequence)> partial);
  void keep_initial(Sequence position, state::Pages pages);
  void forget_initial() { donors_[kInitial].forget_all(); }
  void keep(Sequence position, state::Pages pages);  // a marked or the final state
  void forget();                                     // all of those
  void list_in(wire::EpochReply& reply) const;       // the newest of those
  void add_status(wire::StatusReply& reply) const;

  // The caller lets only members ask, which bounds the number of askers.
  void on_request(const QuestionRoutes::Asker& asker, const wire::StateRequest& request);
  void on_timer();  // TimerClass::kHandover

 private:
  // Newer states must not displace the initial one.
  static constexpr std::size_t kInitial = 0;
  static constexpr std::size_t kLater = 1;

  void send(state::StateDonor::Answers answers);

  QuestionRoutes& routes_;
  step::Timer timer_;
  std::array<state::StateDonor, 2> donors_;
  std::map<Sequence, crypto::Digest> digests_;
  std::map<Bytes, ServerIndex> askers_;
  std::map<ServerIndex, QuestionRoutes::Asker> ways_back_;  // the last of each
};

}  // namespace steward::replica
