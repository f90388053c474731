// The priorities of lines in systemd's journal.
#pragma once

#include <string>
#include <string_view>

#include "common/log.h"

namespace steward::log {

// If standard error is the journal (JOURNAL_STREAM), this returns `text` with the priority of
// `level` before each line. Otherwise it returns `text` unchanged. It is thread-safe.
std::string for_standard_error(Level level, std::string_view text);

}  // namespace steward::log
