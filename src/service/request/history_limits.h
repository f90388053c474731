// The limits and defaults of the history of keys. The results of updates depend on them, so they
// are part of Feature::kKeyHistory.
#pragma once

#include <cstddef>
#include <cstdint>

namespace steward::kv {

inline constexpr int kMaxKeptPrefixes = 64;
inline constexpr std::size_t kMaxKeptPrefixBytes = 256;
inline constexpr std::size_t kMaxKeptValueBytes = 64 << 10;
inline constexpr std::size_t kMaxKeptArgumentBytes = 4 << 10;  // of one entry, with their names
inline constexpr int kMaxRedactedAtOnce = 64;

inline constexpr std::uint64_t kMsPerDay = 86'400'000;
inline constexpr std::uint64_t kDefaultKeepMs = 90 * kMsPerDay;
inline constexpr std::uint64_t kMaxKeepMs = 36'500 * kMsPerDay;
inline constexpr std::uint64_t kDefaultHistoryQuota = 1 << 30;

}  // namespace steward::kv
