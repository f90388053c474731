#include "state/scrubber.h"

#include <cmath>

#include "common/check.h"

namespace steward::state {
namespace {

// At most 12.5 MiB or 6,400 nodes a second.
constexpr Duration kScrubPause = 10ms;
constexpr std::int64_t kScrubStepBytes = 128 << 10;
constexpr std::int64_t kHurriedStepBytes = 16 << 20;
// With more suspects it waits for the repair to catch up.
constexpr std::size_t kMostOpenSuspects = 256;

}  // namespace

void Scrubber::start() { box_.set_timer(step::timer_id(step::TimerClass::kScrub), kScrubPause); }

void Scrubber::on_timer(bool hurry) {
  records::Forest& forest = snapshots_.forest();
  const PageMap& trees = snapshots_.stored().records;
  const auto tree = trees.lower_bound(tree_);
  if (tree == trees.end()) {
    ++passes_;
    tree_ = kRecordsPages;
    scrub_.reset();
    return box_.set_timer(step::timer_id(step::TimerClass::kScrub), interval_);
  }
  if (std::exchange(tree_, tree->first) != tree->first || !scrub_) scrub_.emplace();
  const std::int64_t budget = hurry ? kHurriedStepBytes : kScrubStepBytes;
  if (forest.suspects().size() < kMostOpenSuspects &&
      scrub_->step(forest, tree->second.records->root, budget)) {
    ++tree_;
    scrub_.emplace();
  }
  box_.set_timer(step::timer_id(step::TimerClass::kScrub), kScrubPause);
}

void Scrubber::add_to(wire::RecordHealth& health) const {
  double read = 0;
  double all = 1;
  for (const auto& [key, page] : snapshots_.stored().records) {
    const auto bytes = static_cast<double>(page.records->root.stored_bytes());
    all += bytes;
    if (key < tree_) read += bytes;
    if (key == tree_ && scrub_) {
      read += std::ldexp(bytes * static_cast<double>(scrub_->position()), -64);
    }
  }
  health.scrubs = passes_;
  health.scrub_percent =
      scrub_ || passes_ == 0 ? static_cast<std::uint64_t>(100 * read / all) : 100;
}

void Scrubber::check_invariants() const {
  STEWARD_CHECK(scrub_ ? tree_ >= kRecordsPages : tree_ == kRecordsPages);
}

}  // namespace steward::state
