// The wild parts of patterns: how they are matched, and what they take of a quota. Both follow the
// number of their shapes, and not the number of patterns (docs/protocols/messages.md#patterns).
// All of this is part of Feature::kFairPatternQuota. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "service/messages/messages.pb.h"

namespace steward::kv {

// The literal bytes with which all that matches the topic begins.
BytesView beginning_of(const Topic& topic);
// Whether the beginning alone decides what matches. That holds for a pattern whose only wildcard is
// a final star, and for all topics that are not patterns.
bool is_plain(const Topic& topic);
// What follows the beginning of a pattern. It is empty if the topic is plain.
BytesView wild_part(const Topic& topic);
// The size of the wild part plus 8, or 0 if the topic is plain.
std::size_t wild_weight_of(const Topic& topic);

// A wild part without its tail, which is a literal text that can be looked up in a map.
struct WildShape {
  static WildShape of(BytesView part);
  BytesView tail_of(BytesView part) const { return part.substr(stem.size(), tail_size); }
  auto operator<=>(const WildShape&) const = default;

  Bytes stem;  // what precedes the tail
  std::size_t tail_size = 0;
  bool is_infix = false;  // The part is a star, the tail, and another star.
};

// Finds the wild parts that match a text. Work is counted as in request_limits.h.
class WildIndex {
 public:
  using Ref = std::pair<std::uint32_t, std::uint64_t>;  // as in TopicIndex
  // The subscriptions that have one wild part, with their numbers of subscribers.
  struct Members {
    std::map<Ref, std::uint64_t> refs;
    std::uint64_t counted = 0;  // the sum over `refs`
  };

  void add(BytesView part, Ref ref, std::uint64_t counted);
  void remove(BytesView part, Ref ref);  // It ignores a subscription that was not added.
  bool empty() const { return shapes_.empty(); }
  // The pointers are valid until the next change.
  std::vector<const Members*> matching(BytesView text, std::uint64_t& work) const;

 private:
  std::map<WildShape, std::map<Bytes, Members, std::less<>>> shapes_;  // The inner key is the tail.
};

// Adds up the weights of topics. Patterns count once if they have one shape and their beginnings
// are equally long, because a channel can have only one of those beginnings.
class WildQuota {
 public:
  static constexpr std::size_t kBytesOfKey = 8 << 10;
  static constexpr std::size_t kBytesOfConnection = 2 << 10;  // Gateways enforce this share.

  void add(const Topic& topic);
  void remove(const Topic& topic);  // The topic must have been added.
  std::size_t bytes() const { return bytes_; }
  std::size_t bytes_with(const Topic& topic) const;

 private:
  std::map<std::pair<std::size_t, WildShape>, std::size_t> patterns_;
  std::size_t bytes_ = 0;
};

}  // namespace steward::kv
