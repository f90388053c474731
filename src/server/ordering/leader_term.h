// Times the term of a site's leader, so that a Byzantine leader which stays below every timeout
// leads only for its share of the time (cluster versions up to 7). Not thread-safe.
#pragma once

#include <optional>

#include "server/step/outbox.h"
#include "steward/cluster_config.h"

namespace steward::ordering {

class LeaderTerm {
 public:
  // `box` outlives this object.
  LeaderTerm(const ClusterConfig& config, step::Outbox& box);

  bool is_enabled() const { return length_ > Duration(0); }

  // Called after each step in an installed view, with the last ordered sequence number.
  void follow(View view, Sequence ordered);
  void on_timer();  // TimerClass::kTerm

  bool has_expired() const { return has_expired_; }
  bool has_expired_in(View view) const { return has_expired_ && view_ == view; }
  // True from a batch in this view until the timer has run once without another one.
  bool is_busy() const { return is_busy_; }

 private:
  void start_timer();

  const Duration length_;
  step::Outbox& box_;
  std::optional<View> view_;
  Sequence ordered_ = 0;
  bool has_expired_ = false;
  bool is_busy_ = false;
  bool has_ordered_ = false;  // since the timer was started
};

}  // namespace steward::ordering
