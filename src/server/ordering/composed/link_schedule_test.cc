#include "server/ordering/composed/link_schedule.h"

#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

class LinkScheduleTest : public PacePartTest {
 protected:
  static constexpr Duration kGrace = 24ms;

  void push(std::size_t messages, std::size_t bytes = 10) {
    for (std::size_t i = 0; i < messages; ++i) {
      site::blink::OutMessage message;
      message.link_sequence = link_.allocate();
      message.batch = 1;
      message.body = Bytes(bytes, 'm');
      link_.push(std::move(message));
    }
  }
  void sign(const std::vector<ServerIndex>& peers = {0, 2, 3}) {
    receive_shares({1, 1, crypto::sha256("root")}, peers);
  }
  // Returns the message and the acknowledgement that are due after this time.
  std::pair<std::uint64_t, std::uint64_t> due_in(Duration time) {
    schedule_.follow({link_, ack_, shared_.signing, box_.now(), kGrace});
    wire::LinkQuestion question;
    schedule_.add_sample(box_.now() + time, question);
    return {question.messages().at(0), question.acknowledgements().at(0)};
  }

  site::blink::Link link_;
  std::optional<site::blink::OutMessage> ack_;
  LinkSchedule schedule_{epoch_.cluster, 1};
};

TEST_F(LinkScheduleTest, AMessageIsDueOneGraceAfterEnoughSharesExist) {
  push(1);
  sign({0, 2});
  EXPECT_EQ(due_in(1s).first, 0U);
  EXPECT_FALSE(schedule_.has_work_since(0s));
  pass(1s);
  sign({3});
  EXPECT_EQ(due_in(kGrace - 1ms).first, 0U);
  EXPECT_EQ(due_in(kGrace + 1ms).first, 1U);
  pass(1s);
  EXPECT_TRUE(schedule_.has_work_since(box_.now()));
  link_.acknowledge(1);
  due_in(0s);
  EXPECT_FALSE(schedule_.has_work_since(box_.now()));
}

TEST_F(LinkScheduleTest, NothingBeyondTheWindowIsDue) {
  const std::uint32_t window = epoch_.cluster.ordering.link_window;
  push(window + 20);
  sign();
  EXPECT_EQ(due_in(1s).first, window);
  link_.acknowledge(10);
  EXPECT_EQ(due_in(1s).first, window + 10);
}

TEST_F(LinkScheduleTest, LargeMessagesTakeTheirTimeAndWaitForEachOther) {
  push(2, 600'000);
  sign();
  EXPECT_EQ(due_in(500ms).first, 0U);
  EXPECT_EQ(due_in(4s).first, 1U);
  link_.acknowledge(1);
  EXPECT_EQ(due_in(4s).first, 2U);
}

TEST_F(LinkScheduleTest, AnAcknowledgementIsDueOnlyForASecond) {
  wire::AckVector vector;
  vector.set_number(7);
  ack_ = site::blink::OutMessage();
  ack_->batch = 1;
  ack_->body = vector.SerializeAsString();
  EXPECT_EQ(due_in(500ms).second, 0U);
  sign();
  EXPECT_EQ(due_in(500ms).second, 7U);
  EXPECT_EQ(due_in(kGrace + 1001ms).second, 0U);
}

}  // namespace
}  // namespace steward::ordering
