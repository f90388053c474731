// A hash, set, list, sorted set or stream as entries of one tree
// (docs/protocols/collections.md#layout). Its *head* is the value of its key, and holds the root. A
// missing key is an empty collection. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "service/data/head.h"
#include "service/data/ordered_tree.h"
#include "service/data/sorted_map.h"
#include "service/request/key_hash.h"
#include "service/request/key_type.h"

namespace steward::kv {

// It reads long texts only when they are asked for, and is valid until its collection changes.
class Member {
 public:
  Member(Draft& draft, const Cell& cell) : draft_(&draft), cell_(cell) {}

  BytesView name() const;  // a field, a member, or an element of a list
  BytesView value() const { return draft_->whole(cell_.value); }
  std::uint64_t key_length() const { return cell_.key.length; }
  std::uint64_t value_length() const { return cell_.value.length; }
  bool has_value(BytesView text) const { return value_length() == text.size() && value() == text; }
  double score() const;          // It is 1 in a set.
  std::uint64_t cursor() const;  // only within Collection::scan

 private:
  Draft* draft_;
  Cell cell_;
};

class Collection {
 public:
  using Visit = std::function<bool(const Member&)>;  // False ends a walk.

  // `draft` outlives it. `head` is empty for a new collection.
  Collection(Draft& draft, const HashKey& hash_key, KeyType type, BytesView head)
      : Collection(draft, hash_key, type, Head::decode(head)) {}
  Bytes head() const { return Head::encode(tree_.root(), stale_); }

  KeyType type() const { return type_; }
  std::uint64_t size() const { return (tree_.size() - stale_.count) / (is_sorted() ? 2 : 1); }
  std::uint64_t levels() const { return tree_.root().level() + 1U; }
  bool empty() const { return tree_.root().cells() == 0; }

  // Hashes and sets are ranked by the hashes of their members.
  Member at(std::uint64_t rank) const;
  void walk(Ranks ranks, const Visit& visit) const;
  void walk(const Visit& visit) const { walk({0, size()}, visit); }
  void erase(Ranks ranks);
  void copy_from(const Collection& other);  // This collection is empty before.

  // --- for streams, whose members are all that stream.h and consumer_group.h store

  SortedMap cells() { return {tree_, draft_}; }

  // --- for hashes, sets and sorted sets

  std::optional<Member> find(BytesView name) const;
  bool erase(BytesView name);
  void scan(std::uint64_t cursor, const Visit& visit) const;  // It visits stale names too.

  // --- for hashes and sets

  bool put(BytesView name, BytesView value = {});  // Returns whether the member is new.

  // --- for lists

  void insert(std::uint64_t rank, BytesView element) { tree_.insert(tree_.at(rank), {}, element); }
  void replace(std::uint64_t rank, BytesView element) { tree_.set_value(tree_.at(rank), element); }

  // --- for sorted sets. No score is NaN.

  void set_score(BytesView name, double score);
  std::uint64_t count_below(double score, BytesView name = {}) const;
  std::uint64_t count_up_to(double score) const;

  // Erases members of the range for about so much work, if that is worthwhile, and returns the
  // rest.
  Ranks erase_within(Ranks ranks, std::uint64_t work);
  // Unlike erase(), it takes logarithmic time, because it leaves stale names behind.
  void drop(Ranks ranks);
  bool has_stale_names() const { return stale_.count > 0; }
  bool is_stale(const Member& by_name) const;
  // Removes stale names until none is left, or until it has done about so much work.
  void sweep(std::uint64_t work);

 private:
  Collection(Draft& draft, const HashKey& hash_key, KeyType type, Head head);
  void clear();
  bool is_mostly_stale() const;
  void rebuild_few_names();
  std::uint64_t names() const { return size() + stale_.count; }
  bool is_sorted() const { return type_ == KeyType::kSortedSet; }
  // In a sorted set, the entries by score follow those by name.
  std::uint64_t first_ranked() const { return is_sorted() ? names() : 0; }
  Bytes key_by_name(BytesView name) const;
  std::uint64_t rank_of(BytesView key) const { return tree_.rank_of(tree_.find(key)); }

  Draft& draft_;
  HashKey hash_key_;
  KeyType type_;
  OrderedTree tree_;
  StaleNames stale_;
};

}  // namespace steward::kv
