#include "common/journal.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

namespace steward::log {
namespace {

// A child inherits the variable even if its standard error has been redirected.
bool standard_error_is_journal() {
  const char* const stream = ::secure_getenv("JOURNAL_STREAM");
  struct stat info {};
  return stream != nullptr && ::fstat(STDERR_FILENO, &info) == 0 &&
         fmt::format("{}:{}", info.st_dev, info.st_ino) == stream;
}

// These are the prefixes of sd-daemon(3).
const char* priority_of(Level level) {
  switch (level) {
    case Level::kDebug:
      return "<7>";
    case Level::kInfo:
      return "<6>";
    case Level::kWarning:
      return "<4>";
    case Level::kError:
      break;
  }
  return "<3>";
}

}  // namespace

std::string for_standard_error(Level level, std::string_view text) {
  if (!standard_error_is_journal()) return std::string(text);
  std::string marked;
  bool begins_line = true;
  for (const char letter : text) {
    if (begins_line) marked += priority_of(level);
    marked += letter;
    begins_line = letter == '\n' || letter == '\0';  // The journal ends a line at either.
  }
  return marked;
}

}  // namespace steward::log
