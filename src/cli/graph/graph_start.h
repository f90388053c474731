// How answers say that a graph was started in a running cluster, and knows nothing of the time
// before. With a `start_epoch` of 0, the graph is as old as its cluster, and they say nothing.
#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <string>

#include "process/output.h"

namespace steward::cli {

inline std::string start_sentence(std::uint32_t start_epoch) {
  return fmt::format(
      "the graph was started in epoch {}: earlier updates, and the writers of older data, are "
      "unknown",
      start_epoch);
}

// For an answer whose standard output has a fixed format.
inline void remark_on_start(std::uint32_t start_epoch) {
  if (start_epoch > 0) process::remark("steward: {}\n", start_sentence(start_epoch));
}

inline void print_start(std::uint32_t start_epoch, bool is_json = false) {
  if (is_json) return remark_on_start(start_epoch);
  if (start_epoch > 0) fmt::print("{}\n", start_sentence(start_epoch));
}

}  // namespace steward::cli
