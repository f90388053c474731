// The arguments of SCAN, HSCAN, SSCAN and ZSCAN.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "service/request/kv.pb.h"

namespace steward::kv {

// One call ends at the first cursor after so many bytes.
inline constexpr std::size_t kScanBytes = 256 << 10;
inline constexpr std::string_view kInvalidCursor = "ERR invalid cursor";

enum class Scanned : std::uint8_t { kKeys, kMembers };

struct ScanOptions {
  std::string_view pattern = "*";
  std::optional<std::string> type;
  std::int64_t count = 10;
  bool has_long_pattern = false;  // Its error is that of a limit.
};

// Returns false with the error in `reply`.
bool parse_scan_options(const Command& command, Scanned scanned, ScanOptions& options,
                        Value& reply);
// It reads an unsigned decimal number with strtoul, as Redis does.
std::optional<std::uint64_t> parse_cursor(const std::string& text);

}  // namespace steward::kv
