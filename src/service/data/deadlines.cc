#include "service/data/deadlines.h"

#include <algorithm>
#include <cstdint>

#include "common/check.h"

namespace steward::kv {
namespace {

constexpr std::uint8_t kFirstByte = 0;
constexpr unsigned kSpreadBits = 21;

// Agreed time never passes kLatestTime, so later deadlines need no order.
std::uint64_t first_position_at(UnixMs deadline) {
  return std::min(deadline, kLatestTime + 1) << kSpreadBits;
}

RecordKey in_index(RecordKey key, UnixMs deadline) {
  return {first_position_at(deadline) | key.position >> (64 - kSpreadBits), key.name};
}

}  // namespace

std::optional<UnixMs> Deadlines::of(RecordKey key) const {
  const auto encoded = empty() ? std::nullopt : attributes_.get(key);
  if (!encoded) return std::nullopt;
  STEWARD_CHECK(encoded->size() == sizeof kFirstByte + sizeof(UnixMs));
  return read_u64(*encoded, sizeof kFirstByte);
}

void Deadlines::set(RecordKey key, std::optional<UnixMs> deadline) {
  const auto before = of(key);
  if (before == deadline) return;
  if (before) index_.erase(in_index(key, *before));
  if (!deadline) {
    attributes_.erase(key);
    return;
  }
  Bytes encoded;
  append_u8(encoded, kFirstByte);
  append_u64(encoded, *deadline);
  attributes_.put(key, encoded);
  index_.put(in_index(key, *deadline), {});
}

void Deadlines::clear() {
  attributes_.clear();
  index_.clear();
}

std::optional<UnixMs> Deadlines::next_expiry(UnixMs after) const {
  std::optional<UnixMs> next;
  index_.scan(first_position_at(after), [&next](RecordKey key) {
    next = (key.position >> kSpreadBits) + 1;
    return false;
  });
  return next;
}

std::vector<Bytes> Deadlines::expired(UnixMs now, std::size_t most) const {
  std::vector<Bytes> keys;
  index_.scan(0, [&](RecordKey key) {
    if (key.position >= first_position_at(now) || keys.size() == most) return false;
    keys.emplace_back(key.name);
    return true;
  });
  return keys;
}

std::uint64_t Deadlines::rank_of(RecordKey key) const {
  return in_index(key, of(key).value_or(0)).position;
}

std::uint64_t Deadlines::lowest_rank(UnixMs now) const {
  std::uint64_t lowest = first_position_at(now);
  index_.scan(0, [&lowest](RecordKey key) {
    lowest = std::min(lowest, key.position);
    return false;
  });
  return lowest;
}

}  // namespace steward::kv
