// What a process knows about files that its store has lost while it was open. The record outlasts
// the store, which a server opens again in each epoch. It is thread-safe, and never waits for a
// disk.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace steward::storage {

class LossRecord {
 public:
  static constexpr std::size_t kMostNames = 4;

  struct Summary {
    std::vector<std::string> files;  // These are the first few names of the last loss.
    std::uint64_t times = 0;
    std::chrono::steady_clock::time_point noticed_at;
    bool is_repaired = true;
  };

  void note_loss(std::vector<std::string> files) {
    if (files.size() > kMostNames) files.resize(kMostNames);
    const std::lock_guard lock(mutex_);
    summary_.files = std::move(files);
    ++summary_.times;
    summary_.noticed_at = std::chrono::steady_clock::now();
  }

  // The process has no copy of a lost file. This lasts until the process ends.
  void note_irreparable() {
    const std::lock_guard lock(mutex_);
    summary_.is_repaired = false;
  }

  // While a repair goes on, the process holds the only copy of some data, and must not exit.
  void set_repairing(bool is_repairing) { is_repairing_ = is_repairing; }
  bool is_repairing() const { return is_repairing_; }

  Summary summary() const {
    const std::lock_guard lock(mutex_);
    Summary summary = summary_;
    summary.is_repaired = summary.is_repaired && !is_repairing_;
    return summary;
  }

 private:
  std::atomic<bool> is_repairing_ = false;
  mutable std::mutex mutex_;  // It guards the next one.
  Summary summary_;
};

}  // namespace steward::storage
