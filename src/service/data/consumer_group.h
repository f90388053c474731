// One consumer group of a stream, which need not exist (docs/protocols/streams.md#layout). It is a
// view that caches nothing. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "common/time.h"
#include "service/data/stream.h"

namespace steward::kv {

// An entry that has been delivered, and that nobody has acknowledged.
struct PendingEntry {
  StreamId id = {};
  Bytes consumer = {};
  UnixMs delivered_at = 0;
  std::uint64_t deliveries = 1;
};

class ConsumerGroup {
 public:
  using Owner = std::optional<BytesView>;  // a consumer, or nullopt for all of them
  // False ends a walk. A visit must not change the stream.
  using VisitGroup = std::function<bool(const ConsumerGroup&)>;
  using VisitConsumer = std::function<bool(BytesView name, UnixMs seen_at)>;
  using VisitPending = std::function<bool(const PendingEntry&)>;

  ConsumerGroup(const Stream& stream, BytesView name);

  // Groups and consumers are visited in the order of their names.
  static std::uint64_t count_in(const Stream& stream);
  static void walk_all(const Stream& stream, const VisitGroup& visit);

  const Bytes& name() const { return name_; }
  bool exists() const;
  GroupProgress progress() const;
  void set_progress(
      const GroupProgress& progress);  // It creates the group in a stream that exists.
  void destroy();                      // It takes logarithmic time.

  std::uint64_t count_consumers() const;
  void walk_consumers(const VisitConsumer& visit) const;
  bool has_consumer(BytesView consumer) const;
  bool see_consumer(BytesView consumer, UnixMs now);  // Returns whether it is new.
  void remove_consumer(BytesView consumer);           // It has no pending entries.

  std::uint64_t count_pending(Owner owner = {}) const;
  std::optional<IdRange> span_of_pending() const;
  std::optional<PendingEntry> find_pending(StreamId id) const;
  void walk_pending(IdRange range, Owner owner, const VisitPending& visit) const;
  // Returns the first one from this ID on. The ID is optional so that next() can be passed.
  std::optional<PendingEntry> pending_from(std::optional<StreamId> id, Owner owner = {}) const;
  void put_pending(const PendingEntry& entry);  // It may have belonged to another consumer.
  bool acknowledge(StreamId id);

 private:
  Bytes prefix_of_pending(Owner owner) const;

  SortedMap cells_;
  Bytes name_;
  Bytes framed_name_;
};

}  // namespace steward::kv
