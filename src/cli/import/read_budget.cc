#include "cli/import/read_budget.h"

#include <algorithm>

#include "wire/limits.h"

namespace steward::cli::importing {
namespace {

constexpr std::uint64_t kMostUsualBytes = 512 << 10;
constexpr std::uint64_t kLeastUsualBytes = 64 << 10;
// Replies get a third of the free memory. The rest covers the rounding of allocations, the members
// that a scan returns beyond its COUNT, and the server's other clients.
constexpr std::uint64_t kPartsOfFreeMemory = 3;
constexpr std::uint64_t kMostKeysPerScan = 1000;
// This covers the framing of a word, and the digits of a number that the server stores in binary.
constexpr std::uint64_t kFramingBytes = 32;
// MEMORY USAGE counts a list as it is stored, and LZF compresses by a factor of at most 88.
constexpr std::uint64_t kMostCompression = 90;
// These keep products and sums from overflowing, whatever the server claims.
constexpr std::uint64_t kMostCountedMembers = std::uint64_t{1} << 32;
constexpr std::uint64_t kMostCountedBytes = std::uint64_t{1} << 48;

static_assert(limits::kMaxValueBytes + kFramingBytes <= kLeastFreeMemory / kPartsOfFreeMemory);

std::uint64_t largest_member_of(kv::KeyType type) {
  return (type == kv::KeyType::kHash ? 2 : 1) * (limits::kMaxValueBytes + 2 * kFramingBytes);
}

}  // namespace

ReplySize reply_size_of(const Key& key, std::optional<std::uint64_t> usage) {
  const std::uint64_t size = std::min(key.size, kMostCountedMembers);
  if (key.is_string()) return {size + kFramingBytes, size + kFramingBytes};
  if (!usage) return {size * largest_member_of(key.type), kUnknownBytes};
  const std::uint64_t stored = std::min(*usage, kMostCountedBytes);
  const std::uint64_t framing = size * words_per_member(key.type) * kFramingBytes;
  const std::uint64_t expected = stored + framing;
  // A stream stores equal names of fields only once, so its size does not bound a reply.
  if (size > kMeasuredMembers || key.is_stream()) return {expected, kUnknownBytes};
  if (key.type != kv::KeyType::kList) return {expected, expected};
  return {expected, stored * kMostCompression + framing};
}

ReadBudget::ReadBudget(const ServerFacts& facts) {
  const std::uint64_t assumed = facts.may_evict() ? kLeastFreeMemory : UINT64_MAX;
  const std::uint64_t share = facts.free_memory().value_or(assumed) / kPartsOfFreeMemory;
  usual_ = std::clamp(share, kLeastUsualBytes, kMostUsualBytes);
  harmless_ = facts.may_evict() ? share : UINT64_MAX;
}

bool ReadBudget::admits(const ReplySize& size) const {
  return size.expected <= usual_ && is_harmless(size.worst);
}

std::uint64_t ReadBudget::keys_per_scan() const {
  return std::clamp<std::uint64_t>(harmless_ / (limits::kMaxKeyBytes + kFramingBytes), 1,
                                   kMostKeysPerScan);
}

// The large members of a collection may all lie in one page, so no average makes a page harmless.
std::uint64_t ReadBudget::members_per_page(const Key& key, const ReplySize& whole,
                                           std::uint64_t member_bytes) const {
  std::uint64_t members = usual_ / std::max<std::uint64_t>(member_bytes, 1);
  if (!is_harmless(whole.worst)) {
    members = std::min(members, harmless_ / largest_member_of(key.type));
  }
  return std::clamp<std::uint64_t>(members, 1, kMembersPerPage);
}

}  // namespace steward::cli::importing
