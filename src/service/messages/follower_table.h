// The followers of the message log and their subscriptions, within a quota for each client key.
// Each follower is one page of the replicated state. Clients are known by their names. Not
// thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "service/messages/topic_index.h"
#include "steward/state_machine.h"

namespace steward::kv {

class FollowerTable {
 public:
  using Slot = TopicIndex::Slot;

  static constexpr Slot kSlots = 1 << 18;
  // These three are for each client key, and are part of Feature::kMessageLog. With
  // Feature::kFairPatternQuota, WildQuota replaces the third.
  static constexpr std::size_t kMaxFollowers = 1024;
  static constexpr std::size_t kMaxBytes = 4 << 20;      // of topics, with 64 more for each
  static constexpr std::size_t kMaxWildBytes = 2 << 10;  // of wild parts, with 8 more for each

  struct Entry {
    FollowerPage head;  // without its subscriptions
    std::map<std::uint64_t, Subscription> subscriptions;
    std::set<std::uint64_t> revoked;
    std::size_t wild_bytes = 0;
  };

  const std::map<Slot, Entry>& all() const { return entries_; }
  const Entry& at(Slot slot) const { return entries_.at(slot); }
  std::optional<Slot> find(BytesView client, std::uint64_t id) const;
  const TopicIndex& index() const { return index_; }
  bool has_live() const { return entries_.size() > lapsed_; }
  // Whether the changes of all keys with this prefix were logged for the client from there on.
  bool has_watched(BytesView client, BytesView prefix, std::uint64_t position, Rules rules,
                   std::uint64_t& work) const;

  // To stay within the quota, these two remove lapsed followers of the same client.
  std::optional<Slot> open(const FollowerPage& head);
  bool make_room(Slot live, const Topic& topic, Rules rules);

  void set_head(Slot slot, const FollowerPage& head);
  // It adds or replaces the subscription, or removes it if it is not wanted.
  void put(Slot slot, const Subscription& subscription);
  void remove(Slot slot);
  void remove_lapsed_before(std::uint64_t position);

  // The keys of pages are slots. load() returns false if the page is malformed.
  PageChanges collect();
  bool load(Slot slot, std::optional<BytesView> page);
  void mark_all_changed();

 private:
  struct Usage {
    std::set<std::pair<std::uint64_t, Slot>> followers;  // by id
    std::set<std::pair<std::uint64_t, Slot>> lapsed;     // by position
    std::set<Slot> with_wild_parts;
    std::size_t bytes = 0;
    std::size_t wild_bytes = 0;
    WildQuota shapes;
  };

  void insert(Slot slot, const FollowerPage& head);
  void add_to_index(Slot slot, const Subscription& subscription);
  void remove_from_index(Slot slot, const Subscription& subscription);
  bool displace_one(const Usage& usage);

  std::map<Slot, Entry> entries_;
  std::map<Bytes, Usage, std::less<>> usage_;
  std::size_t lapsed_ = 0;
  TopicIndex index_;
  std::set<Slot> changed_;
};

}  // namespace steward::kv
