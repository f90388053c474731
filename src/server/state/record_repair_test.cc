#include "server/state/record_repair.h"

#include <gtest/gtest.h>

#include "server/state/testing/stored_tree.h"
#include "storage/records/damage.h"

namespace steward::state {
namespace {

class RecordRepairTest : public ::testing::Test {
 protected:
  RecordRepairTest() { EXPECT_EQ(scrub(damaged_), 1U); }

  // Returns the number of holes.
  static std::uint64_t scrub(testing::StoredTree& server) {
    records::Scrub pass;
    EXPECT_TRUE(pass.step(server.snapshots.forest(), server.root(), 1 << 30));
    return pass.holes();
  }

  step::Outgoing take_request() {
    repair_.check_invariants();
    const auto sent = std::exchange(damaged_.box.output().sends, {});
    EXPECT_EQ(sent.size(), 1U);
    return sent.at(0);
  }
  // The one source answers for whichever server is asked.
  wire::StateAnswer answer_to(const step::Outgoing& message) {
    wire::StateRequest request;
    EXPECT_TRUE(request.ParseFromString(message.body));
    source_.snapshots.on(damaged_.box.self(), request);
    source_.snapshots.on_donor_timer();
    wire::StateAnswer answer;
    EXPECT_TRUE(answer.ParseFromString(std::exchange(source_.box.output().sends, {}).at(0).body));
    return answer;
  }
  wire::RecordHealth health() const {
    wire::RecordHealth health;
    repair_.add_to(health);
    return health;
  }

  testing::StoredTree source_{1, testing::StoredTree::disk_with(100)};
  testing::StoredTree damaged_{0, testing::StoredTree::damaged_disk_with(100)};
  RecordRepair repair_{damaged_.config, 1, damaged_.snapshots, damaged_.box};
};

TEST_F(RecordRepairTest, MendsADamagedRangeDurably) {
  repair_.follow();
  while (!damaged_.box.output().sends.empty()) {
    const step::Outgoing request = take_request();
    ASSERT_TRUE(repair_.on(request.to.at(0), answer_to(request)));
  }
  EXPECT_EQ(health().damaged, 0U);
  EXPECT_GT(repair_.repaired_bytes(), 0U);
  EXPECT_TRUE(damaged_.box.output().sync);
  damaged_.commit();
  testing::StoredTree restarted(0, damaged_.store);
  EXPECT_EQ(scrub(restarted), 0U);
}

TEST_F(RecordRepairTest, TakesOnlyTheAnswerToTheRequestThatIsUnderWay) {
  repair_.follow();
  const step::Outgoing first = take_request();
  const wire::StateAnswer answer = answer_to(first);
  EXPECT_FALSE(repair_.on({0, 3}, answer));
  repair_.on_timer();
  const ServerId next = take_request().to.at(0);
  EXPECT_NE(next, first.to.at(0));
  EXPECT_FALSE(repair_.on(next, answer));
  EXPECT_EQ(repair_.repaired_bytes(), 0U);
}

TEST_F(RecordRepairTest, PausesWhenAllSourcesHaveFailedAndThenWaitsLonger) {
  repair_.follow();
  const Duration patience = damaged_.timer(step::TimerClass::kRepair).value();
  for (int request = 0; request < 6; ++request) {
    // After five failures, only the one source that may be faulty is left.
    EXPECT_EQ(repair_.needs_newer_checkpoint(), request == 5) << request;
    take_request();
    repair_.on_timer();
  }
  EXPECT_EQ(health().without_source, 1U);
  repair_.follow();
  EXPECT_TRUE(damaged_.box.output().sends.empty());
  repair_.on_timer();
  repair_.follow();
  take_request();
  EXPECT_EQ(damaged_.timer(step::TimerClass::kRepair), 2 * patience);
}

TEST_F(RecordRepairTest, ForgetsASuspectThatIsNoDamageWithoutAsking) {
  RecordRepair repair(source_.config, 1, source_.snapshots, source_.box);
  source_.snapshots.forest().suspects().insert(records::Range{});
  repair.follow();
  EXPECT_TRUE(source_.snapshots.forest().suspects().empty());
  EXPECT_TRUE(source_.box.output().sends.empty());
}

}  // namespace
}  // namespace steward::state
