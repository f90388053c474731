// The service's keys and values, wherever they are: below rules 4 in the buckets of a PagedMap,
// then in Records, to which the buckets move one by one. A key is in its bucket for as long as that
// holds anything. One thread.
#pragma once

#include "service/kv/legacy/paged_map.h"
#include "steward/records.h"

namespace steward::kv {

class Keyspace {
 public:
  using Pair = PagedMap::Pair;
  // The position of a key begins with the number of its bucket, so the order outlasts the move.
  static constexpr unsigned kBucketShift = 52;

  static constexpr PageKey kBuckets = PagedMap::kPages;

  explicit Keyspace(const HashKey& hash_key)
      : first_key_(hash_key), hash_key_(hash_key), buckets_(hash_key) {}

  void adopt_hash_key(BytesView key);  // as in HashKeyed

  std::uint64_t hash(BytesView key) const { return hash_of(hash_key_, key); }

  std::optional<Bytes> get(BytesView key) const;
  std::optional<std::size_t> length(BytesView key) const;
  // As Records::scan; but all keys in a bucket have its first position, and it is visited whole.
  void scan(std::uint64_t from, const std::function<bool(RecordKey)>& visit) const;
  std::uint64_t size() const { return buckets_.size() + (records_ ? records_->size() : 0); }

  // As in PagedMap.
  [[nodiscard]] bool put(std::span<const Pair> pairs);
  [[nodiscard]] bool append(BytesView key, BytesView suffix);
  bool erase(BytesView key);
  void clear();

  // As in Records. A key in a bucket has no tag.
  std::uint64_t tag(BytesView key) const;
  bool set_tag(BytesView key, std::uint64_t tag);

  // Bytes of keys and values. Writers ask before they write; what adds nothing always has room.
  MemoryFigures memory() const;
  void set_limit(std::uint64_t bytes);  // 0 removes it
  bool has_room(std::uint64_t more) const;
  bool has_room(std::span<const Pair> pairs) const;

  // Between these everything has room. False means that the changes are undone, because they
  // together had no room or were not to be kept.
  void begin_transaction();
  [[nodiscard]] bool end_transaction(bool keep);

  // As in steward::StateMachine.
  void use_records(const Records& empty) { records_ = empty; }
  bool uses_records() const { return records_.has_value(); }
  std::vector<Records*> records_of_state() { return {&*records_}; }
  void move_to_records(std::uint64_t bytes);
  std::uint64_t unmoved_bytes() const { return buckets_.encoded_bytes(); }
  PageChanges collect();
  void mark_all_changed();
  bool load(const std::map<PageKey, Bytes>& pages);
  bool load_changes(const PageChanges& pages);

 private:
  struct Before {
    std::uint64_t used = 0;
    std::optional<Records> records;
  };

  std::optional<RecordKey> in_records(BytesView key) const;
  bool load_limit(BytesView encoded);

  HashKey first_key_;
  HashKey hash_key_;
  PagedMap buckets_;
  std::uint64_t limit_ = 0;
  bool limit_changed_ = false;
  std::optional<Records> records_;
  std::optional<Before> transaction_;
};

}  // namespace steward::kv
