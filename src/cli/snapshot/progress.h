// Shows on standard error how far a walk through a snapshot has come: in one line that is rewritten
// on a terminal, and in a line every few seconds elsewhere.
#pragma once

#include <chrono>
#include <string>

#include "server/state/backup/snapshot_walk.h"

namespace steward::cli {

class WalkProgress {
 public:
  explicit WalkProgress(std::string activity);
  ~WalkProgress();  // clears the line
  WalkProgress(const WalkProgress&) = delete;
  WalkProgress& operator=(const WalkProgress&) = delete;

  void show(const state::SnapshotWalk& walk);

 private:
  const std::string activity_;
  const bool is_terminal_;
  std::chrono::steady_clock::time_point shown_at_ = std::chrono::steady_clock::now();
};

}  // namespace steward::cli
