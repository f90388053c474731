#include "server/ordering/composed/early_votes.h"

#include "common/check.h"

namespace steward::ordering {

using Readiness = site::WideAgreement::Readiness;

EarlyVotes::EarlyVotes(Duration view_change, const site::LogicalMachine& machine,
                       site::EventQueue& queue)
    : longest_wait_(view_change / 2), machine_(machine), queue_(queue) {
  queue_.hold_back_unless([this](const wire::SiteData& data) { return is_ready(data); });
}

bool EarlyVotes::is_ready(const wire::SiteData& data) const {
  const Readiness readiness = machine_.wide_agreement().readiness(data);
  return readiness == Readiness::kReady || (is_stuck_ && readiness == Readiness::kBeyondWindow);
}

// Early votes may stand on a link before the answer that this site has asked for. They are then
// released, since their sender keeps what they would show.
//
// If nothing moves for long, that answer may be so far behind that its sender first needs their
// acknowledgement. Votes beyond the window then pass until the core moves, and the site asks again
// for what is lost. A Byzantine site could also be the cause. Votes for other views therefore pass
// too, but one at a time, because most of them are useful a moment later.
void EarlyVotes::on_waited(Duration time) {
  const agreement::Progress wide = machine_.wide();
  const std::pair<View, Sequence> now{wide.installed, wide.committed};
  queue_.let_through_to(
      [this](const wire::SiteData& data) { return machine_.wide_agreement().shows_next(data); });
  if (now != std::exchange(position_, now)) {
    waited_ = Duration(0);
    is_stuck_ = false;
    return;
  }
  waited_ += time;
  if (waited_ < longest_wait_) return;
  waited_ = Duration(0);
  is_stuck_ = true;
  queue_.let_through([this](const wire::SiteData& data) {
    return machine_.wide_agreement().readiness(data) == Readiness::kOtherView;
  });
}

void EarlyVotes::check_invariants() const {
  STEWARD_CHECK(waited_ == Duration(0) || waited_ < longest_wait_);
}

}  // namespace steward::ordering
