// The service's keys and values, wherever they are: below rules 4 in the buckets of a PagedMap,
// then in Records, to which the buckets move one by one. A key is in its bucket for as long as that
// holds anything. A key that has expired counts as missing, although it is removed only later.
// One thread.
#pragma once

#include "service/data/deadlines.h"
#include "service/data/history_store.h"
#include "service/data/legacy/paged_map.h"
#include "service/data/node_store.h"
#include "service/data/store_part.h"
#include "service/request/key_type.h"
#include "steward/records.h"

namespace steward::kv {

// What becomes of the nodes of a collection whose head is replaced or erased. They are kept if the
// caller has passed them on to another head, or has freed them.
enum class OldNodes : std::uint8_t { kDiscard, kKeep };

enum class Write : std::uint8_t {
  kBeforeStore,  // It precedes each of the next three.
  kPut,
  kAppend,
  kPutCollection,
  kErase,
  kExpire,  // An expired key is about to be removed.
  kSetDeadline,
  kDropDeadline,
  kClear,
  kForReaders,   // A read that waits for this stream may have another result now.
  kForWatchers,  // The same holds for the history of this prefix.
};

// A Keyspace tells its observer of each change, so that no command can make one unnoticed.
class WriteObserver {
 public:
  virtual ~WriteObserver() = default;
  // kPut has the value. kPutCollection has the name of the type, if the key did not have it before.
  virtual void on_write(Write write, BytesView key, BytesView value) = 0;
  // A command on a collection names its keyspace notification itself.
  virtual void on_event(BytesView key, KeyType type, std::string_view event) = 0;
};

// A Keyspace refuses to change a key that has a history without such an observer.
class ChangeObserver {
 public:
  virtual ~ChangeObserver() = default;
  // If the change is not of the value, it is of the deadline. It may turn out to change nothing.
  virtual void before_change(BytesView key, bool is_of_value) = 0;
};

class Keyspace {
 public:
  using Pair = PagedMap::Pair;
  // The position of a key begins with the number of its bucket, so the order outlasts the move.
  static constexpr unsigned kBucketShift = 52;

  static constexpr PageKey kBuckets = PagedMap::kPages;
  // It holds the time, the number of versions and the counters of collections, unless all are 0.
  static constexpr PageKey kCountersPage = kBuckets + 1;
  static constexpr PageKey kPages = kBuckets + 2;  // Only kHistoryPage comes later.
  static_assert(kPages == kScriptsPage);
  static constexpr std::uint64_t kMaxWatched = 1 << 16;

  explicit Keyspace(const HashKey& hash_key)
      : first_key_(hash_key), hash_key_(hash_key), buckets_(hash_key) {}

  void adopt_hash_key(BytesView key);  // as in BuiltInService

  const HashKey& hash_key() const { return hash_key_; }
  std::uint64_t hash(BytesView key) const { return hash_of(hash_key_, key); }

  RecordKey place_of(BytesView key) const;  // in each tree

  // The value of a collection is its head.
  std::optional<Bytes> get(BytesView key, std::size_t offset = 0,
                           std::size_t count = Bytes::npos) const;
  std::optional<std::size_t> length(BytesView key) const;
  // These two also see a key that has expired.
  std::optional<Bytes> stored_value(BytesView key, std::size_t offset = 0,
                                    std::size_t count = Bytes::npos) const;
  std::optional<std::size_t> stored_length(BytesView key) const;
  // As Records::scan; but all keys in a bucket have its first position, and it is visited whole.
  // This and size() include expired keys.
  void scan(std::uint64_t from, const std::function<bool(RecordKey)>& visit) const;
  std::uint64_t size() const { return buckets_.size() + (trees_ ? trees_->values.size() : 0); }

  // As in PagedMap. A key keeps its deadline.
  [[nodiscard]] bool put(std::span<const Pair> pairs);
  [[nodiscard]] bool append(BytesView key, BytesView suffix);
  bool erase(BytesView key, OldNodes old_nodes = OldNodes::kDiscard);
  void clear();  // No history is kept.

  std::uint64_t changes() const { return changes_; }  // It grows with each write to a key.
  void observe(WriteObserver* observer) { observer_ = observer; }  // Null ends it.

  // --- Collections, which exist only once all buckets have moved.

  bool has_collections() const { return trees_ && trees_->collections > 0; }
  std::optional<KeyType> type(BytesView key) const;
  KeyType stored_type(BytesView key) const;  // It ignores expiry, and is kString for a missing key.
  bool is_collection(BytesView key) const {
    return stored_type(key) != KeyType::kString && !has_expired(key);
  }
  void put_collection(BytesView key, KeyType type, BytesView head, OldNodes old_nodes);
  void announce(BytesView key, KeyType type, std::string_view event) const {
    if (observer_ != nullptr) observer_->on_event(key, type, event);
  }
  void wake_readers(BytesView stream) const { tell(Write::kForReaders, stream); }
  const NodeStore& nodes() const { return trees_->nodes; }
  NodeStore& nodes() { return trees_->nodes; }

  // --- The history of keys, which exists only once all buckets have moved.

  bool keeps_history() const { return trees_ && !history().table().prefixes().empty(); }
  // Returns null if the key has no history.
  const KeptPrefix* history_of(BytesView key) const {
    return keeps_history() ? history().covering(key) : nullptr;
  }
  const HistoryStore& history() const { return trees_->history; }
  HistoryStore& history() { return trees_->history; }
  void record_with(ChangeObserver* recorder) { recorder_ = recorder; }  // Null ends it.
  void wake_watchers(BytesView prefix) const { tell(Write::kForWatchers, prefix); }

  // --- Deadlines, which need records.

  UnixMs time() const { return time_; }
  void advance_time(UnixMs now);
  bool has_deadlines() const { return trees_ && !trees_->deadlines.empty(); }
  bool has_expired(BytesView key) const;
  std::optional<UnixMs> deadline(BytesView key) const;               // of a key that exists
  void set_deadline(BytesView key, std::optional<UnixMs> deadline);  // likewise
  const Deadlines& deadlines() const { return trees_->deadlines; }
  std::uint64_t remove(BytesView expired);  // returns its tag

  // While it lives, a key also counts as expired if `own_time` has reached its deadline. Nothing
  // may be written meanwhile. With a time of 0 it has no effect.
  class OwnTimeScope {
   public:
    OwnTimeScope(const Keyspace& map, UnixMs own_time) : map_(map) { map_.own_ = {own_time, 0}; }
    ~OwnTimeScope() { map_.own_ = {}; }
    OwnTimeScope(const OwnTimeScope&) = delete;
    OwnTimeScope& operator=(const OwnTimeScope&) = delete;

    // The latest deadline among the keys that were missing only for that reason, or 0.
    UnixMs latest_hidden() const { return map_.own_.latest_hidden; }

   private:
    const Keyspace& map_;
  };

  // --- A key has a version from when it is watched until it is written, or until kMaxWatched other
  // keys displace it. No version is used twice.

  std::uint64_t watch(BytesView key);
  bool has_version(BytesView key, std::uint64_t version) const;

  // It is a StorePart. Neither the time nor the count of versions ever goes back. The limit, the
  // work factor and the history outlast only an adoption, and a restore voids all versions.
  void continue_from(const Keyspace& live);
  Bytes lasting_state() const;
  void continue_after_restore(BytesView lasting, RulesOf kept);

  // As in Records. A key in a bucket has no tag. The higher bits of a stored tag hold the type.
  static constexpr unsigned kTagBits = 60;
  static constexpr std::uint64_t kTagMask = (std::uint64_t{1} << kTagBits) - 1;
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
  bool is_in_transaction() const { return transaction_.has_value(); }
  // Lets the current transaction, if there is one, end so many bytes beyond the limit.
  void grant_reserve(std::uint64_t bytes) {
    if (transaction_) transaction_->reserve = bytes;
  }

  // It multiplies the budgets of work, and shares the page of the limit.
  std::uint32_t work_factor() const { return work_factor_; }
  void set_work_factor(std::uint32_t factor);

  // A copy of all that is in records. It is a savepoint once nothing is left in buckets.
  struct Trees {
    Records values;
    Deadlines deadlines;
    Records versions;
    NodeStore nodes;
    HistoryStore history;
    std::uint64_t collections = 0;  // While there are none, no type has to be looked up.
  };
  Trees save() const { return *trees_; }
  void roll_back(const Trees& saved, std::uint64_t changes) {
    trees_ = saved;
    changes_ = changes;
  }

  // As in steward::StateMachine.
  void use_records(const Records& empty) {
    trees_ = {empty, Deadlines(empty), empty, NodeStore(empty), HistoryStore(empty)};
  }
  bool uses_records() const { return trees_.has_value(); }
  std::vector<Records*> records_of_state();  // The values come first.
  std::vector<Records*> records_by_key();    // those that hold a key at place_of()
  void move_to_records(std::uint64_t bytes);
  std::uint64_t unmoved_bytes() const { return buckets_.encoded_bytes(); }
  PageChanges collect();
  void mark_all_changed();
  bool load(const std::map<PageKey, Bytes>& pages);
  bool load_changes(const PageChanges& pages);

 private:
  struct Before {
    std::uint64_t used = 0;
    std::optional<Trees> trees;
    std::uint64_t reserve = 0;
  };

  struct OwnTime {
    UnixMs time = 0;
    UnixMs latest_hidden = 0;
  };

  std::optional<RecordKey> in_records(BytesView key) const;
  bool erase_value(BytesView key, OldNodes old_nodes);
  void drop_collection(BytesView key, OldNodes old_nodes);
  Bytes counters_page() const;
  void before_change(BytesView key, bool is_of_value = true) const;
  void note_write(Write write, BytesView key, BytesView value = {});
  void tell(Write write, BytesView key, BytesView value = {}) const {
    if (observer_ != nullptr) observer_->on_write(write, key, value);
  }
  bool load_limit(std::optional<BytesView> encoded);
  bool load_counters(std::optional<BytesView> encoded);
  bool load_history(std::optional<BytesView> encoded);

  HashKey first_key_;
  HashKey hash_key_;
  PagedMap buckets_;
  std::uint64_t limit_ = 0;
  std::uint32_t work_factor_ = 1;
  bool limit_changed_ = false;
  UnixMs time_ = 0;
  std::uint64_t versions_given_ = 0;
  std::optional<Bytes> saved_counters_ = "";  // It is nullopt if they have to be saved in any case.
  Bytes saved_history_;
  std::uint64_t changes_ = 0;
  std::optional<Trees> trees_;
  std::optional<Before> transaction_;
  WriteObserver* observer_ = nullptr;
  ChangeObserver* recorder_ = nullptr;
  mutable OwnTime own_;  // It is no part of the state.
};

}  // namespace steward::kv
