#include "cli/import/import_progress.h"

#include <unistd.h>

#include <algorithm>
#include <string>

#include "process/output.h"

namespace steward::cli::importing {

ImportProgress::ImportProgress(const char* activity, std::uint64_t total_bytes)
    : activity_(activity), total_bytes_(total_bytes), is_terminal_(isatty(STDERR_FILENO) != 0) {}

ImportProgress::~ImportProgress() { clear(); }

void ImportProgress::clear() const {
  if (is_terminal_) (void)std::fputs("\r\x1b[K", stderr);
}

void ImportProgress::show(const Tally& done) {
  const auto now = std::chrono::steady_clock::now();
  if (now - shown_at_ < (is_terminal_ ? Duration(200ms) : Duration(5s))) return;
  shown_at_ = now;
  std::string line = fmt::format("{}: {} keys, {:.1f} MB", activity_, done.keys(),
                                 static_cast<double>(done.bytes()) / 1e6);
  if (total_bytes_ > 0) {
    line += fmt::format(" ({}%)", 100 * std::min(done.bytes(), total_bytes_) / total_bytes_);
  }
  process::remark("{}", is_terminal_ ? "\r\x1b[K" + line : line + "\n");
}

}  // namespace steward::cli::importing
