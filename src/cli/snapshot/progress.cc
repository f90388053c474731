#include "cli/snapshot/progress.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "common/time.h"
#include "process/output.h"

namespace steward::cli {

WalkProgress::WalkProgress(std::string activity)
    : activity_(std::move(activity)), is_terminal_(isatty(STDERR_FILENO) != 0) {}

WalkProgress::~WalkProgress() {
  if (is_terminal_) process::remark("\r\x1b[K");
}

void WalkProgress::show(const state::SnapshotWalk& walk) {
  const auto now = std::chrono::steady_clock::now();
  if (now - shown_at_ < (is_terminal_ ? Duration(200ms) : Duration(5s))) return;
  shown_at_ = now;
  const auto done = static_cast<double>(walk.record_bytes());
  const auto total = static_cast<double>(walk.total_record_bytes());
  process::remark("{}{}: {:.1f} of {:.1f} MB ({:.0f}%){}", is_terminal_ ? "\r\x1b[K" : "",
                  activity_, done / 1e6, total / 1e6, 100 * done / std::max(total, 1.0),
                  is_terminal_ ? "" : "\n");
}

}  // namespace steward::cli
