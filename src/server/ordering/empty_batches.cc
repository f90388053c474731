#include "server/ordering/empty_batches.h"

#include "common/check.h"

namespace steward::ordering {

void EmptyBatches::finish_step(const Position& now) {
  const bool is_awaited = now.takes_part && awaited_.highest(now.ordered);
  if (is_awaited && timer_.is_running() && idle_at_ == now.ordered) return;
  is_due_ = has_reminded_ = false;
  if (!is_awaited) return;
  idle_at_ = now.ordered;
  const bool leads = now.leader == box_.self();
  timer_.restart(awaited_.pace(now.ordered) + (leads ? Duration(0) : options_.follower_delay));
}

void EmptyBatches::on_timer(const Position& now) {
  timer_.on_fired();
  const auto highest = awaited_.highest(now.ordered);
  if (!now.takes_part || !highest || now.ordered != idle_at_) return;
  const bool leads = now.leader == box_.self();
  timer_.start(leads ? options_.leader_repeat : options_.follower_delay);
  is_due_ = leads || has_reminded_ || !options_.reminds_only_leader;
  if (leads) return;
  has_reminded_ = true;
  wire::Introduction reminder;
  reminder.mutable_awaited()->set_sequence(*highest);
  reminder.mutable_awaited()->set_heard(options_.reminds_only_leader);
  box_.send(options_.reminds_only_leader ? std::vector{now.leader} : box_.others(),
            wire::KIND_INTRODUCTION, reminder);
}

void EmptyBatches::check_invariants() const {
  if (!is_due_ && !has_reminded_) return;
  STEWARD_CHECK(timer_.is_running() && awaited_.highest(idle_at_).has_value());
}

}  // namespace steward::ordering
