#include "server/ordering/steward/update_waits.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

class UpdateWaitsTest : public PartTest {
 protected:
  UpdateWaitsTest() : PartTest({1, 1}, three_sites(WideProtocol::kSteward)) {}

  void submit(const verify::CheckedUpdate& one, bool shows_at_once = false) {
    pool_.on_client_update(one, epoch_.self);
    waits_.on_client_update(one, shows_at_once);
  }
  int updates_sent_to(const std::vector<ServerId>& to) {
    int count = 0;
    for (const step::Outgoing& message : take_sent(wire::KIND_FORWARD)) {
      EXPECT_EQ(message.to, to);
      count += body_of<wire::Forward>(message).updates_size();
    }
    return count;
  }

  UpdatePool pool_{epoch_, state_, window_, transit_, box_};
  UpdateWaits waits_{epoch_, state_, pool_, window_, box_};
};

TEST_F(UpdateWaitsTest, ShowsAnOverdueUpdateOnceAndForgetsItWhenItIsOrdered) {
  submit(update(1));
  EXPECT_FALSE(waits_.show_overdue({0ms, 0ms}));
  EXPECT_TRUE(waits_.show_overdue({1ms, 1ms}));
  EXPECT_TRUE(waits_.show_overdue({1ms, 1ms}));
  EXPECT_EQ(updates_sent_to(box_.others()), 1);
  (void)pool_.on_executed(*wire::make_batch({update(1).encoded}));
  waits_.forget_ordered();
  EXPECT_TRUE(waits_.empty());
}

TEST_F(UpdateWaitsTest, KeepsRoomToShowOverdueUpdates) {
  for (std::uint64_t session = 1; session <= 12; ++session) submit(update(session), true);
  EXPECT_EQ(updates_sent_to(box_.others()), 4);
  EXPECT_TRUE(waits_.show_overdue({1ms, 1ms}));
  EXPECT_EQ(updates_sent_to(box_.others()), 4);
}

TEST_F(UpdateWaitsTest, ForwardsTheFewUpdatesOfAPeerThatItTimes) {
  verify::ForwardedUpdates shown;
  for (std::uint64_t session = 1; session <= 12; ++session)
    shown.updates.push_back(update(session));
  pool_.on_forwarded({1, 2}, shown, {});
  waits_.on_shown(2, shown, {0, 0});
  waits_.on_shown(2, shown, {0, 0});
  EXPECT_EQ(updates_sent_to({{0, 0}}), 8);
  EXPECT_TRUE(waits_.show_overdue({1ms, 1ms}));
  EXPECT_EQ(updates_sent_to({}), 0);
}

TEST_F(UpdateWaitsTest, AFullWideWindowGivesTheLaterDeadline) {
  submit(update(1));
  waits_.on_batches(epoch_.cluster.ordering.wide_window - 1);
  EXPECT_TRUE(waits_.show_overdue({1ms, 0ms}));
  waits_.on_batches(1);
  EXPECT_FALSE(waits_.show_overdue({1ms, 0ms}));
}

TEST_F(UpdateWaitsTest, TimesNeitherALargeUpdateNorAThrottledClient) {
  submit(update(1, Bytes(wire::kBulkBytes, 'x')));
  EXPECT_TRUE(waits_.empty());
  submit(update(2));
  window_.rest({}, {update(2).client});
  EXPECT_FALSE(waits_.show_overdue({1ms, 1ms}));
}

}  // namespace
}  // namespace steward::ordering
