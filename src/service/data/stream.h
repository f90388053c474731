// The entries and the counters of a stream (docs/protocols/streams.md#layout). Its groups share the
// tree (consumer_group.h). It caches the counters, so only one object may change a stream at a
// time. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "service/data/sorted_map.h"
#include "service/request/stream_id.h"

namespace steward::kv {

// How far a consumer group has read.
struct GroupProgress {
  static constexpr std::uint64_t kUnknown = UINT64_MAX;

  StreamId last = {};
  std::uint64_t entries_read = kUnknown;  // It counts those that have been removed, too.
};

class Stream {
 public:
  struct Counters {
    std::uint64_t length = 0;
    std::uint64_t entries_added = 0;
    StreamId last = {};          // It outlasts its entry.
    StreamId last_deleted = {};  // Trimming does not change it.
  };
  // The fields and values of an entry, each after its length.
  using Fields = BytesView;
  using Visit = std::function<bool(StreamId, Fields)>;  // False ends a walk.

  explicit Stream(SortedMap cells);

  // A stream exists from its first set_counters() or add() on, even without entries.
  bool exists() const { return cells_.size() > 0; }
  const Counters& counters() const { return counters_; }
  void set_counters(const Counters& counters);
  SortedMap cells() const { return cells_; }

  // Both are 0-0 if there is no entry.
  StreamId first_id() const { return id_at(0); }
  StreamId newest_id() const { return id_at(counters_.length - 1); }
  bool has(StreamId id) const;
  std::optional<Fields> find(StreamId id) const;  // It is valid until the stream changes.
  std::uint64_t count_below(StreamId id) const;
  void walk(IdRange range, bool descends, const Visit& visit) const;

  void add(StreamId id, Fields fields);      // The ID is above the last one.
  void replace(StreamId id, Fields fields);  // The entry exists.
  bool erase(StreamId id);
  void erase_oldest(std::uint64_t count);  // It takes logarithmic time.

  // A group receives the entry with this ID, which is the first one after `progress`.
  void advance(GroupProgress& progress, StreamId id) const;
  // Returns how many entries the group has yet to read, unless deletions hide that.
  std::optional<std::uint64_t> lag_of(const GroupProgress& progress) const;

 private:
  std::uint64_t first_rank() const { return cells_.size() - 1 - counters_.length; }
  StreamId id_at(std::uint64_t index) const;
  bool has_gaps_from(StreamId id) const;
  std::uint64_t entries_added_through(StreamId id) const;

  SortedMap cells_;
  Counters counters_;
};

}  // namespace steward::kv
