#include "state/scrubber.h"

#include <algorithm>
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
// The pause between two passes is counted in such parts, since a new epoch cancels all timers.
constexpr Duration kLongestTimer = 60s;
constexpr Duration kWaitForState = 1s;

}  // namespace

// A server that has missed a change fetches only what differs from its older state, and so may
// keep holes that the scrub had found in that. It reads the whole new state.
void Scrubber::start() {
  if (snapshots_.stores_no_state()) progress_ = {};
  wake_after(kScrubPause);
}

void Scrubber::wake_after(Duration delay) {
  box_.set_timer(step::timer_id(step::TimerClass::kScrub), delay);
}

void Scrubber::go_on_pausing() {
  const Duration part = std::min(progress_.pause.value(), kLongestTimer);
  progress_.pause = progress_.pause.value() - part;
  wake_after(part);
}

void Scrubber::on_timer(bool hurry) {
  PageKey& key = progress_.tree;
  std::optional<records::Scrub>& scrub = progress_.scrub;
  if (progress_.pause > Duration(0)) return go_on_pausing();
  if (snapshots_.stores_no_state()) return wake_after(kWaitForState);
  progress_.pause.reset();
  records::Forest& forest = snapshots_.forest();
  const PageMap& trees = snapshots_.stored().records;
  const auto tree = trees.lower_bound(key);
  if (tree == trees.end()) {
    ++passes_;
    key = kRecordsPages;
    scrub.reset();
    progress_.pause = interval_;
    progress_.has_passed = true;
    return go_on_pausing();
  }
  if (std::exchange(key, tree->first) != tree->first || !scrub) scrub.emplace();
  const std::int64_t budget = hurry ? kHurriedStepBytes : kScrubStepBytes;
  if (forest.suspects().size() < kMostOpenSuspects &&
      scrub->step(forest, tree->second.records->root, budget)) {
    ++key;
    scrub.emplace();
  }
  wake_after(kScrubPause);
}

void Scrubber::add_to(wire::RecordHealth& health) const {
  double read = 0;
  double all = 1;
  for (const auto& [key, page] : snapshots_.stored().records) {
    const auto bytes = static_cast<double>(page.records->root.stored_bytes());
    all += bytes;
    if (key < progress_.tree) read += bytes;
    if (key == progress_.tree && progress_.scrub) {
      read += std::ldexp(bytes * static_cast<double>(progress_.scrub->position()), -64);
    }
  }
  health.scrubs = passes_;
  health.scrub_percent = progress_.pause ? 100 : static_cast<std::uint64_t>(100 * read / all);
}

void Scrubber::check_invariants() const {
  STEWARD_CHECK(progress_.scrub ? progress_.tree >= kRecordsPages && !progress_.pause
                                : progress_.tree == kRecordsPages);
}

}  // namespace steward::state
