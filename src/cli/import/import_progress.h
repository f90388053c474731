// Shows on standard error how far one walk through the source has come: in one line that is
// rewritten on a terminal, and in a line every few seconds elsewhere.
#pragma once

#include <chrono>
#include <cstdint>

#include "cli/import/tally.h"

namespace steward::cli::importing {

class ImportProgress {
 public:
  // `activity` is static text, and `total_bytes` is 0 if it is unknown.
  ImportProgress(const char* activity, std::uint64_t total_bytes);
  ~ImportProgress();  // It clears the line.
  ImportProgress(const ImportProgress&) = delete;
  ImportProgress& operator=(const ImportProgress&) = delete;

  void show(const Tally& done);
  void clear() const;  // Call it before other output.

 private:
  const char* const activity_;
  const std::uint64_t total_bytes_;
  const bool is_terminal_;
  std::chrono::steady_clock::time_point shown_at_ = std::chrono::steady_clock::now();
};

}  // namespace steward::cli::importing
