// Times as people give them to `steward graph wrote`, in seconds of Unix time.
#pragma once

#include <cstdint>
#include <string>

#include "common/result.h"

namespace steward::cli {

struct TimeSpan {
  std::uint64_t from = 0;
  std::uint64_t to = 0;  // included
};

// Each is HH:MM[:SS], YYYY-MM-DD, or both with a blank or T between; in this machine's zone unless
// Z or +HH:MM follows; empty: no bound. Without a date `from` is the last such time that is not
// after `to` or `now`, and `to` the first after `from`. A date alone is all of that day.
Result<TimeSpan> parse_time_span(const std::string& from, const std::string& to, std::uint64_t now);

std::string local_time(std::uint64_t second);  // 2026-03-29T09:41:07+02:00

}  // namespace steward::cli
