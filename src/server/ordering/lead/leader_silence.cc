#include "server/ordering/lead/leader_silence.h"

#include <algorithm>
#include <utility>

namespace steward::ordering {

void LeaderSilence::follow(std::optional<ServerId> leader, bool is_busy) {
  if (std::exchange(leader_, leader) != leader) begin_anew();
  if (!leader_ || !is_busy || timer_.is_running()) return;
  look_after(std::max(heard_at_ + kAskAfter - box_.now(), Duration(0)));
}

void LeaderSilence::on_heard(ServerId from) {
  if (from == leader_) begin_anew();
}

// After a stall of this server, the leader's messages may be in its own queues. Without answers
// from a quorum, this server may be the one that is cut off.
void LeaderSilence::on_timer() {
  timer_.on_fired();
  if (!leader_ || box_.now() - heard_at_ < kAskAfter) return;
  const bool is_in_doubt = box_.now() > look_is_due_ + kOwnStall || beats_.is_stalled();
  beats_.echo();
  if (is_in_doubt) return begin_anew();
  looked_at_ = box_.now();
  asked_at_ = asked_at_.value_or(looked_at_);
  look_after(kAskEvery);
}

void LeaderSilence::begin_anew() {
  heard_at_ = box_.now();
  asked_at_.reset();
}

void LeaderSilence::look_after(Duration pause) {
  look_is_due_ = box_.now() + pause;
  timer_.start(pause);
}

}  // namespace steward::ordering
