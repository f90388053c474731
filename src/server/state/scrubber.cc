#include "server/state/scrubber.h"

#include <cmath>
#include <utility>

#include "common/check.h"

namespace steward::state {
namespace {

// At most 12.5 MiB or 6,400 nodes a second.
constexpr Duration kScrubPause = 10ms;
constexpr std::int64_t kScrubStepBytes = 128 << 10;
constexpr std::int64_t kHurriedStepBytes = 16 << 20;
// With more suspects it waits for the repair to catch up.
constexpr std::size_t kMostOpenSuspects = 256;
constexpr Duration kWaitForState = 1s;

}  // namespace

// A server that has missed a change fetches only what differs from its older state, and so may
// keep holes that the scrub had found in that. It reads the whole new state, but first finishes its
// pass, or a server that misses every change would only ever read the beginning.
void Scrubber::start() {
  if (snapshots_.stores_no_state()) {
    progress_.owes_pass = progress_.scrub.has_value();
    progress_.has_passed = false;
    progress_.suspects.clear();
  }
  wake_after(kScrubPause);
}

void Scrubber::wake_after(Duration delay) {
  box_.set_timer(step::timer_id(step::TimerClass::kScrub), delay);
}

void Scrubber::on_timer(bool hurry) {
  PageKey& key = progress_.tree;
  std::optional<records::Scrub>& scrub = progress_.scrub;
  if (snapshots_.stores_no_state()) return wake_after(kWaitForState);
  records::Forest& forest = snapshots_.forest();
  const PageMap& trees = snapshots_.stored().records;
  const auto tree = trees.lower_bound(key);
  if (tree == trees.end()) {
    ++passes_;
    key = kRecordsPages;
    scrub.reset();
    progress_.has_passed = !std::exchange(progress_.owes_pass, false);
    return wake_after(progress_.has_passed ? interval_ : kScrubPause);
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
  health.scrub_percent =
      progress_.scrub || !progress_.has_passed ? static_cast<std::uint64_t>(100 * read / all) : 100;
}

void Scrubber::check_invariants() const {
  STEWARD_CHECK(progress_.scrub ? progress_.tree >= kRecordsPages
                                : progress_.tree == kRecordsPages);
}

}  // namespace steward::state
