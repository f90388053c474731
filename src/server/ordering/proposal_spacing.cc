#include "server/ordering/proposal_spacing.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "common/probe.h"

namespace steward::ordering {
namespace {

// A smaller window has no room to spare, so every pause would leave a part of it unused.
constexpr std::uint32_t kLeastSpacedWindow = 8;
// An outage makes one of these long, so the shortest counts, and one alone does not.
constexpr std::size_t kRoundTripsKept = 4;
// Servers tell their site of an update that has waited for this part of `view_change`.
constexpr int kLongestPausePart = 32;

// So many proposals may follow each other at once, which spares a few clients any wait.
std::int64_t unspaced_proposals(const OrderingConfig& ordering) { return ordering.wide_window / 4; }

// Just before a checkpoint, a logical machine's log has room for only one interval. If that is less
// than the window, more proposals would fill the log sooner.
bool has_room_for_spacing(const ClusterConfig& config) {
  const OrderingConfig& ordering = config.ordering;
  const bool log_may_fill_first = config.wide != WideProtocol::kSteward &&
                                  ordering.wide_checkpoint_interval < ordering.wide_window;
  return ordering.optimised && config.sites.size() > 1 && !log_may_fill_first &&
         ordering.wide_window >= kLeastSpacedWindow;
}

}  // namespace

Duration ProposalSpacing::pause_for(Duration round_trip) const {
  if (!has_room_for_spacing(config_)) return Duration(0);
  const OrderingConfig& ordering = config_.ordering;
  return std::min(round_trip / (ordering.wide_window - unspaced_proposals(ordering)),
                  config_.timeouts.view_change / kLongestPausePart);
}

void ProposalSpacing::follow(const Position& now) {
  const OrderingConfig& ordering = config_.ordering;
  const Sequence before = std::exchange(proposed_, now.proposed);
  const Duration time = box_.now();
  if (!has_room_for_spacing(config_) || !now.leads ||
      time == Duration(0)) {  // The first step has no time.
    timed_.reset();
    round_trips_.clear();
    pause_ = next_proposal_ = Duration(0);
    return;
  }
  if (timed_ && now.committed >= timed_->first) {
    add_round_trip(time - timed_->second);
    timed_.reset();
  }
  if (now.proposed > std::max(before, now.committed)) {
    if (!timed_) timed_.emplace(now.proposed, time);
    const Duration earliest = time - (unspaced_proposals(ordering) - 1) * pause_;
    const auto count = static_cast<std::int64_t>(now.proposed - std::max(before, now.committed));
    next_proposal_ = std::max(next_proposal_, earliest) + count * pause_;
  }
  next_proposal_ = std::min(next_proposal_, time + pause_);
}

void ProposalSpacing::add_round_trip(Duration time) {
  round_trips_.push_back(time);
  if (round_trips_.size() > kRoundTripsKept) round_trips_.pop_front();
  if (round_trips_.size() > 1) pause_ = pause_for(std::ranges::min(round_trips_));
}

// Proposals that others cause, as by late updates, do not prolong a wait that has begun.
bool ProposalSpacing::postpones() {
  const Duration end = std::min(waits_until_.value_or(next_proposal_), next_proposal_);
  waits_until_.reset();
  if (box_.now() >= end) return false;
  waits_until_ = end;
  probe<"leader spaces its proposals">();
  timer_.start(end - box_.now());
  return true;
}

}  // namespace steward::ordering
