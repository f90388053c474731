#include "common/check.h"

#include <cstdio>
#include <cstdlib>

#include "common/journal.h"

namespace steward {

void check_failed(const char* condition, const char* file, int line) {
  const std::string text =
      fmt::format("steward: invariant violated: {} ({}:{})\n", condition, file, line);
  std::fputs(log::for_standard_error(log::Level::kError, text).c_str(), stderr);
  std::abort();
}

}  // namespace steward
