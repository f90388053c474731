// Bounds the replies that a Redis server has to buffer for an import. The server counts them
// towards maxmemory, so it may evict keys for them, and it may close a client that has too many.
#pragma once

#include <cstdint>
#include <optional>

#include "cli/import/server_facts.h"
#include "cli/import/source.h"

namespace steward::cli::importing {

// A server that may evict keys needs this much free memory, which covers the longest valid value.
inline constexpr std::uint64_t kLeastFreeMemory = 2 << 20;
// A larger collection is always read in pages.
inline constexpr std::uint64_t kMembersPerPage = 1024;
// MEMORY USAGE looks at this many members, which takes the server a few milliseconds at most.
inline constexpr std::uint64_t kMeasuredMembers = 1 << 16;
// It exceeds the budget of every server that may evict keys.
inline constexpr std::uint64_t kUnknownBytes = std::uint64_t{1} << 63;
inline constexpr const char* kRemedyForEviction =
    "run `CONFIG SET maxmemory-policy noeviction` there, or raise its maxmemory";

// The size of one or more replies, in bytes.
struct ReplySize {
  std::uint64_t expected = 0;
  std::uint64_t worst = 0;  // It holds whatever the members are, so it may be kUnknownBytes.

  ReplySize operator+(const ReplySize& other) const {
    return {expected + other.expected, worst + other.worst};
  }
};

// Estimates the reply that holds a whole key. `usage` is the reply to MEMORY USAGE, if any.
ReplySize reply_size_of(const Key& key, std::optional<std::uint64_t> usage);

class ReadBudget {
 public:
  explicit ReadBudget(const ServerFacts& facts);

  // Whether replies of this size may be under way at once.
  bool admits(const ReplySize& size) const;
  // Whether a reply of so many bytes makes the server evict nothing.
  bool is_harmless(std::uint64_t bytes) const { return bytes <= harmless_; }

  std::uint64_t keys_per_scan() const;
  // The size of the next page of a collection, whose members should have about `member_bytes` each.
  // Unless `whole` is harmless, a member beyond Steward's limit on values can exceed the budget.
  std::uint64_t members_per_page(const Key& key, const ReplySize& whole,
                                 std::uint64_t member_bytes) const;

 private:
  std::uint64_t usual_;     // It bounds the expected size.
  std::uint64_t harmless_;  // It bounds the worst size.
};

}  // namespace steward::cli::importing
