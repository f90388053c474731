// Logging for the real world only: protocol cores count and return, they do not log. One line an
// event. Thread-safe, but for configure. Nothing is written before that: verbs that ask something
// and end say all in their answers.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "common/result.h"

namespace steward::log {

enum class Level { kDebug, kInfo, kWarning, kError };

// Of a file: when it has this size it is renamed, and so many that were renamed are kept.
inline constexpr std::size_t kMaxFileBytes = 16 << 20;
inline constexpr std::size_t kOldFiles = 4;

// `prefix` names the process in each line ("server 1.2"). An empty file means standard error.
// Fails when the file cannot be opened. Call it only while no other thread can log.
Status configure(Level level, const std::string& prefix, const std::string& file = {});

// Goes on in a new file of the same name, for those who renamed the old one. For signal handlers.
void reopen() noexcept;

// A line that cannot be written is lost, and the next one that can says how many were and why.
// Where standard error may be a pipe, SIGPIPE has to be ignored.

void write(Level level, std::string_view line);
bool enabled(Level level);

template <class... Args>
void debug(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kDebug))
    write(Level::kDebug, fmt::format(format, std::forward<Args>(args)...));
}
template <class... Args>
void info(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kInfo)) write(Level::kInfo, fmt::format(format, std::forward<Args>(args)...));
}
template <class... Args>
void warning(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kWarning)) {
    write(Level::kWarning, fmt::format(format, std::forward<Args>(args)...));
  }
}
template <class... Args>
void error(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kError))
    write(Level::kError, fmt::format(format, std::forward<Args>(args)...));
}

}  // namespace steward::log
