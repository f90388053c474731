#include "server/state/idle_compaction.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "protocol/site/testing/sites.h"
#include "storage/records/testing/holder.h"

namespace steward::state {
namespace {

// One tree in a server's snapshots, with the steps that the server takes on it.
class IdleServer {
 public:
  IdleServer() { STEWARD_CHECK(forest().open(store_).ok()); }

  bool is_idle() const { return idle_.is_idle(); }
  records::Forest& forest() { return snapshots_.forest(); }

  void put(std::uint64_t first, std::uint64_t count) {
    for (std::uint64_t i = first; i < first + count; ++i) {
      tree_.put(records::spread(i), std::to_string(mix(i)) + Bytes(64'000, 'v'));
      if (forest().has_written()) forest().compact();
      commit();
    }
  }

  void erase(std::uint64_t first, std::uint64_t count) {
    for (std::uint64_t i = first; i < first + count; ++i) tree_.erase(records::spread(i));
    forest().compact();
    commit();
  }

  void checkpoint() {
    const records::Pin pin = forest().pin(tree_.write());
    snapshots_.pages().apply({{kRecordsPages, pin->root.summary()}}, 0);
    snapshots_.keep(++sequence_, snapshots_.pages().root(), false);
    commit();
  }

  // The periodic timer fires, and then the work timer up to `steps` times.
  void tick(int steps) {
    idle_.on_look_timer({sequence_, 0}, 0);
    for (; steps > 0 && work_is_due(); --steps) {
      idle_.on_work_timer();
      commit();
    }
    if (idle_.wants_checkpoint(false)) checkpoint();
  }

 private:
  bool work_is_due() {
    return std::ranges::any_of(std::exchange(box_.output().timers, {}), [](const auto& change) {
      return change.timer == step::timer_id(step::TimerClass::kSpace, 1);
    });
  }

  void commit() {
    if (forest().should_save()) forest().save(box_.output().write);
    STEWARD_CHECK(store_.write(std::exchange(box_.output().write, {}), true).ok());
  }

  const ClusterConfig config_ =
      site::testing::cluster(1, 4, LocalProtocol::kPbft, WideProtocol::kPaxos);
  storage::testing::MemoryStore store_;
  step::Outbox box_{{0, 0}, 4};
  Snapshots snapshots_{config_, {0, 0}, 1, {.cache_bytes = 1 << 20, .slack_bytes = 4 << 20}, box_};
  IdleCompaction idle_{snapshots_, 128 << 10, box_};
  records::Tree tree_{snapshots_.pages().forest()};
  Sequence sequence_ = 0;
};

TEST(IdleCompaction, AServerThatOverwritesTheSameKeysIsBusy) {
  IdleServer server;
  for (int round = 0; round < 20; ++round) server.put(0, 2);
  ASSERT_EQ(server.forest().figures().written, 0U);
  EXPECT_FALSE(server.is_idle());
  server.tick(0);
  EXPECT_TRUE(server.is_idle());
}

TEST(IdleCompaction, FreesWhatWasWrittenAndDeletedWhileAPassWasPaused) {
  IdleServer server;
  server.put(0, 200);
  server.checkpoint();
  server.erase(0, 100);
  server.checkpoint();
  for (const int steps : {0, 0, 1}) server.tick(steps);

  for (std::uint64_t round = 0; round < 8; ++round) {
    server.put(1000 + round * 100, 100);
    server.checkpoint();
    server.tick(1000);
  }
  server.erase(1000, 800);
  for (int ticks = 0; ticks < 12; ++ticks) server.tick(1000);
  EXPECT_LT(server.forest().figures().on_tape, 2 * server.forest().live_bytes());
}

}  // namespace
}  // namespace steward::state
