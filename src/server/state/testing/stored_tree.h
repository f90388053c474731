// For tests: the snapshots of one of four servers, with one tree of records, on a store in memory.
#pragma once

#include <optional>
#include <utility>

#include "protocol/site/testing/sites.h"
#include "server/state/snapshots.h"
#include "storage/records/testing/holder.h"

namespace steward::state::testing {

struct StoredTree {
  static constexpr Sequence kCheckpoint = 128;

  // Opens a copy of `disk`, as a restart would.
  explicit StoredTree(ServerIndex server, storage::testing::MemoryStore disk = {})
      : store(std::move(disk)), box({0, server}, 4) {
    STEWARD_CHECK(snapshots.forest().open(store).ok());
    auto stored = step::layout::load(store);
    STEWARD_CHECK(stored.ok());
    is_intact = snapshots.open(*stored);
  }

  // The store of a server that has so many records at kCheckpoint.
  static storage::testing::MemoryStore disk_with(std::uint64_t count) {
    StoredTree server(0);
    records::Tree tree(server.snapshots.pages().forest());
    for (std::uint64_t i = 0; i < count; ++i) tree.put(records::spread(i), Bytes(200, 'v'));
    const records::Pin pin = server.snapshots.forest().pin(tree.write());
    server.snapshots.pages().apply({{kRecordsPages, pin->root.summary()}}, 0);
    server.snapshots.keep(kCheckpoint, server.snapshots.pages().root(), false);
    server.commit();
    return server.store;
  }
  // The same with a flipped bit in the root of the tree.
  static storage::testing::MemoryStore damaged_disk_with(std::uint64_t count) {
    StoredTree server(0, disk_with(count));
    const records::Link& root = server.root().link;
    storage::MemoryTape::flip_bit(root.address + root.size / 2, 0, server.store.pairs, nullptr);
    return server.store;
  }

  const records::Root& root() const {
    return snapshots.stored().records.at(kRecordsPages).records->root;
  }
  void commit() { STEWARD_CHECK(store.write(std::exchange(box.output().write, {}), true).ok()); }

  // The last setting of this timer, which is nullopt if it was never set.
  std::optional<Duration> timer(step::TimerClass timer_class) {
    std::optional<Duration> after;
    for (const step::TimerChange& change : box.output().timers) {
      if (change.timer == step::timer_id(timer_class)) after = change.after;
    }
    return after;
  }

  const ClusterConfig config =
      site::testing::cluster(1, 4, LocalProtocol::kPbft, WideProtocol::kPaxos);
  storage::testing::MemoryStore store;
  step::Outbox box;
  Snapshots snapshots{config, box.self(), 1, {}, box};
  bool is_intact = false;  // The stored pages have matched their digest.
};

}  // namespace steward::state::testing
