#include "server/ordering/composed/early_votes.h"

#include "common/check.h"

namespace steward::ordering {

using Readiness = site::WideAgreement::Readiness;

constexpr std::uint32_t kMostWaitsForView = 4;

EarlyVotes::EarlyVotes(Duration view_change, Quorums sites, const site::LogicalMachine& machine,
                       site::EventQueue& queue)
    : longest_wait_(view_change / 2), sites_(sites), machine_(machine), queue_(queue) {
  queue_.hold_back_unless([this](const wire::SiteData& data) { return is_ready(data); });
}

bool EarlyVotes::is_ready(const wire::SiteData& data) const {
  const Readiness readiness = machine_.wide_agreement().readiness(data);
  if (readiness == Readiness::kOtherView) {
    return waits_for_view_ >= kMostWaitsForView && machine_.wide().installed == position_.first;
  }
  return readiness == Readiness::kReady || (is_stuck_ && readiness == Readiness::kBeyondWindow);
}

// Early votes may stand on a link before the answer that this site has asked for. They are then
// released, since their sender keeps what they would show.
//
// If nothing moves for long, that answer may be so far behind that its sender first needs their
// acknowledgement. Votes beyond the window then pass until the core moves, and the site asks again
// for what is lost. A Byzantine site could also be the cause. Votes for other views therefore pass
// too, but one at a time, because most of them are useful a moment later.
//
// If a correct site keeps voting in a later view, this site has missed the proof of that view, and
// the next copy is behind those votes. They then all pass until a view is installed. Batches that
// the core commits meanwhile do not end this, because they do not bring the view.
void EarlyVotes::on_waited(Duration time) {
  const agreement::Progress wide = machine_.wide();
  const std::pair<View, Sequence> now{wide.installed, wide.committed};
  queue_.let_through_to(
      [this](const wire::SiteData& data) { return machine_.wide_agreement().shows_next(data); });
  if (wide.installed != position_.first) waits_for_view_ = 0;
  if (now != std::exchange(position_, now)) {
    waited_ = Duration(0);
    is_stuck_ = false;
    return;
  }
  waited_ += time;
  if (waited_ < longest_wait_) return;
  waited_ = Duration(0);
  is_stuck_ = true;
  std::uint32_t sites_ahead = 0;
  queue_.let_through([this, &sites_ahead](const wire::SiteData& data) {
    const bool is_ahead = machine_.wide_agreement().readiness(data) == Readiness::kOtherView;
    if (is_ahead) ++sites_ahead;
    return is_ahead;
  });
  if (sites_ahead >= sites_.one_correct()) ++waits_for_view_;
}

void EarlyVotes::check_invariants() const {
  STEWARD_CHECK(waited_ == Duration(0) || waited_ < longest_wait_);
}

}  // namespace steward::ordering
