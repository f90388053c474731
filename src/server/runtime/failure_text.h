// The line that a server logs when it cannot go on.
#pragma once

#include <string>

#include "common/process_limits.h"
#include "common/result.h"

namespace steward::runtime {

inline std::string describe_failure(const Error& error) {
  if (const auto limit = explain_file_limit(error.message)) {
    return "stopping, because " + *limit + " (" + error.message + ")";
  }
  if (error.code == ErrorCode::kBadInput) return "stopping: " + error.message;
  const bool is_damage = error.code == ErrorCode::kCorrupt;
  return (is_damage ? "a step is abandoned: " : "the disk failed, stopping: ") + error.message;
}

}  // namespace steward::runtime
