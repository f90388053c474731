#include "server/state/backup/snapshot_holder.h"

#include <gtest/gtest.h>

#include "server/state/testing/kv_state.h"

namespace steward::state {
namespace {

class SnapshotHolderTest : public ::testing::Test {
 protected:
  std::optional<wire::SnapshotReply> finish_step() {
    holder_.finish_step();
    const auto sent = std::exchange(box_.output().to_clients, {});
    if (sent.empty()) return std::nullopt;
    return sent.back().message.snapshot_reply();
  }
  std::optional<wire::SnapshotReply> hold(Sequence sequence) {
    wire::SnapshotRequest request;
    request.set_sequence(sequence);
    holder_.on_request(1, request);
    return finish_step();
  }
  wire::StateAnswer list_at(Sequence sequence) {
    wire::SnapshotRequest request;
    request.set_sequence(sequence);
    request.mutable_part();
    holder_.on_request(1, request);
    return finish_step().value_or(wire::SnapshotReply()).part();
  }
  void write() { state_.set("key", std::to_string(state_.execution.executed())); }

  testing::KvState state_{1};
  step::Outbox box_{{0, 0}, 4};
  SnapshotHolder holder_{state_.execution, box_};
};

TEST_F(SnapshotHolderTest, HoldsThePositionThatAStepHasPassed) {
  EXPECT_FALSE(hold(2));
  write();
  EXPECT_FALSE(finish_step());
  write();
  const crypto::Digest digest = state_.execution.digest();
  write();
  const wire::SnapshotReply reply = finish_step().value_or(wire::SnapshotReply());
  EXPECT_EQ(reply.sequence(), 2U);
  EXPECT_EQ(reply.digest(), digest.view());
  EXPECT_TRUE(SnapshotWalk(digest, {}).take(list_at(2)));
}

TEST_F(SnapshotHolderTest, HoldsThePresentStateIfItIsAskedTooLate) {
  write();
  write();
  EXPECT_EQ(hold(1).value_or(wire::SnapshotReply()).sequence(), 2U);
  EXPECT_TRUE(list_at(1).lacking());
}

TEST_F(SnapshotHolderTest, DropsTheStateThatWasUsedLeastRecently) {
  for (std::size_t i = 0; i <= SnapshotHolder::kMost; ++i) {
    write();
    hold(0);
    list_at(1);
  }
  EXPECT_FALSE(list_at(1).lacking());
  EXPECT_TRUE(list_at(2).lacking());
}

TEST_F(SnapshotHolderTest, DropsWhatNobodyAsksForAndThenSetsNoTimer) {
  write();
  hold(0);
  hold(2);
  for (std::uint32_t i = 0; i <= SnapshotHolder::kIdleTicks; ++i) {
    EXPECT_EQ(std::exchange(box_.output().timers, {}).size(), 1U);
    holder_.on_timer();
  }
  EXPECT_TRUE(box_.output().timers.empty());
  EXPECT_TRUE(list_at(1).lacking());
  write();
  EXPECT_FALSE(finish_step());
}

}  // namespace
}  // namespace steward::state
