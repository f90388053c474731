// Finds the subscriptions that match a channel or a key. It follows from the followers' pages, and
// is not stored. Work is counted as in request_limits.h. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/features.h"
#include "service/messages/messages.pb.h"
#include "service/messages/wild_parts.h"

namespace steward::kv {

class TopicIndex {
 public:
  using Slot = std::uint32_t;                  // of a follower
  using Ref = std::pair<Slot, std::uint64_t>;  // with the id of its subscription

  // `counted` is the number of subscribers, or 0 if the follower has lapsed.
  void add(const Topic& topic, Ref ref, std::uint64_t counted);
  void remove(const Topic& topic, Ref ref);

  // Whether a subscription may match. These match no patterns, and so are cheap.
  bool wants_channel(BytesView channel) const;
  bool wants_key(BytesView key) const;
  bool has_prefixes() const { return !prefixes_.empty(); }
  bool is_awaited(BytesView key) const { return of(Topic::KEY).contains(key); }
  bool is_history_awaited(BytesView prefix) const { return of(Topic::HISTORY).contains(prefix); }
  bool has_awaited_keys() const { return !awaited_.empty(); }
  bool wants_notifications() const { return !notified_.empty(); }

  // The ids of this follower's subscriptions that match, in the order of delivery.
  std::vector<std::uint64_t> matches(Slot follower, const Message& message, Rules rules,
                                     std::uint64_t& work) const;

  // The number with which PUBLISH replies.
  std::uint64_t receivers(BytesView channel, Rules rules, std::uint64_t& work) const;
  std::uint64_t subscribers(BytesView channel) const;          // without patterns
  std::vector<BytesView> channels(std::uint64_t& work) const;  // that have subscribers
  std::uint64_t count_patterns(std::uint64_t& work) const;     // likewise

 private:
  struct Wild {
    Bytes part;
    std::uint64_t counted = 0;
  };
  // The subscriptions with one literal beginning.
  struct Node {
    std::map<Ref, std::uint64_t> plain;
    std::uint64_t counted = 0;  // the sum over `plain`
    std::map<Ref, Wild> wild;
    // These two index `wild`, for publishers and for readers. A reader pays only for its own.
    WildIndex counted_wild;
    std::map<Slot, WildIndex> wild_by_follower;
  };
  using Nodes = std::map<Bytes, Node, std::less<>>;

  static std::vector<std::uint64_t> wild_matches(const Node& node, Slot follower, BytesView rest,
                                                 Rules rules, std::uint64_t& work);
  const Nodes& of(Topic::Kind kind) const { return nodes_.at(static_cast<std::size_t>(kind)); }
  Nodes& of(Topic::Kind kind) { return nodes_.at(static_cast<std::size_t>(kind)); }

  std::array<Nodes, Topic::Kind_ARRAYSIZE> nodes_;
  std::set<Ref> prefixes_;
  std::set<Ref> awaited_;
  std::set<Ref> notified_;  // These channels and patterns can match keyspace notifications.
};

}  // namespace steward::kv
