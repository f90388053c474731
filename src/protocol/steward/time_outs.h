// T1, T2 and T3 (journal paper, section 5.3; SPEC 1.12): when a server's patience with its
// representative, or with the leader site, is at an end.
//   T1  of representatives of other sites; 3 round trips and the time for a signature, at least
//   T2  of those of the leader site: (f + 2) T1, so that each other site finds a correct one
//   T3  of the leader site: (f + 3) T2, so that it finds a correct one
// T1 doubles with each round of leader sites in which nothing new is executed, up to its cap.
// Time runs only while the host knows of an update that is not executed, or a view is being
// installed, and begins anew when something new is executed or a view is installed; that of a
// representative elsewhere not with what its site had to ask others for. A time-out that has run
// out stays so until then: the server waits for enough others (local_view_change.h,
// global_leader_election.h).
#pragma once

#include "protocol/steward/context.h"

namespace steward::hierarchy {

class TimeOuts {
 public:
  enum Timer : TimerId { kTick = 1, kLocal, kGlobal };

  explicit TimeOuts(Context& context) : context_(context) {}

  // After each step: who waits for what, by now?
  void follow(bool installing);
  void on_progress() { progressed_ = true; }
  void fired(Timer timer);

  // Is the time of the representative, or of the leader site, up?
  bool local_is_up() const { return local_ == State::kUp; }
  bool global_is_up() const { return global_ == State::kUp; }

  Duration t1() const;
  Duration t2() const;
  Duration t3() const;

 private:
  enum class State { kRests, kRuns, kUp };

  void set(Timer timer, State& state, bool runs, Duration after, bool anew);

  Context& context_;
  ViewPair view_;
  State local_ = State::kRests;
  State global_ = State::kRests;
  bool progressed_ = false;
  View progressed_in_ = 0;  // the last global view in which anything was executed
};

}  // namespace steward::hierarchy
