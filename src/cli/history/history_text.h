// The history of keys as text for people. Bytes that clients have chosen are safe for a terminal.
#pragma once

#include <cstdint>
#include <string>

#include "cli/history/history_client.h"

namespace steward::cli {

// Each of these is a few whole lines. Long values are cut, unless `is_full` is set.
std::string describe_change(const KeyChange& change, bool is_full);
std::string describe_prefix(const kv::PrefixReport& report);

std::string describe_retention(const kv::KeptPrefix& kept);
std::string describe_time(UnixMs time);

}  // namespace steward::cli
