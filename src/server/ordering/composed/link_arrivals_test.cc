#include "server/ordering/composed/link_arrivals.h"

#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

class LinkArrivalsTest : public PacePartTest {
 protected:
  LinkArrivalsTest() {
    arrivals_.follow_machine();
    pass(1s);
  }

  void arrive(std::uint64_t number) { arrivals_.on_site_data(from_site_1(number, {})); }
  // Site 1 says that these were due 100 ms ago, 200 ms ago, and so on.
  std::uint32_t missed(const std::vector<std::uint64_t>& messages, std::uint64_t ack = 0,
                       std::uint32_t step_us = 100'000) {
    wire::LinkQuestion question;
    question.set_step_us(step_us);
    for (const std::uint64_t message : messages) {
      question.add_messages(message);
      question.add_acknowledgements(ack);
    }
    arrivals_.answer({1, 2}, question);
    return take_pace().at(0).second.link_answer().missed();
  }

  LinkArrivals arrivals_{machine_, shared_.beats, box_};
};

TEST_F(LinkArrivalsTest, AllowsThePeer12Beats) {
  arrive(1);
  pass(100ms - 12 * kBeat - 1us);
  EXPECT_EQ(missed({1}), 1U);
  pass(1us);
  EXPECT_EQ(missed({1}), 0U);
  EXPECT_EQ(missed({1, 1, 1, 0}), 2U);
}

TEST_F(LinkArrivalsTest, AMessageBehindAGapArrivesWhenTheGapCloses) {
  for (const std::uint64_t number : {3U, 2U, 5U}) arrive(number);
  pass(500ms);
  arrive(1);
  pass(100ms);
  EXPECT_EQ(missed({3, 2}), 1U);
  EXPECT_EQ(missed({5}), 1U);
}

TEST_F(LinkArrivalsTest, AMessageAlsoArrivesInAnOrderedBatch) {
  execute({site::testing::event(from_site_1(1, {}))});
  arrivals_.follow_machine();
  pass(100ms);
  EXPECT_EQ(missed({1}), 0U);
}

TEST_F(LinkArrivalsTest, AcknowledgementsAreTimedToo) {
  wire::AckVector vector;
  vector.set_number(4);
  wire::SiteData data = from_site_1(0, {});
  data.mutable_leaves(0)->set_type(wire::LEAF_ACK);
  data.mutable_leaves(0)->set_body(vector.SerializeAsString());
  arrivals_.on_site_data(data);
  pass(100ms);
  EXPECT_EQ(missed({0}, 4), 0U);
  EXPECT_EQ(missed({0}, 5), 1U);
}

TEST_F(LinkArrivalsTest, SaysNothingOfTheFutureOrOfTheTimeBeforeItsStart) {
  EXPECT_EQ(missed(std::vector<std::uint64_t>(16, 1)), 10U);
  EXPECT_EQ(missed({1, 1}, 1, ~0U), 0U);
  EXPECT_EQ(missed({1, 1}, 1, 0), 0U);
}

TEST_F(LinkArrivalsTest, CopesWithQuestionsThatNoCorrectServerAsks) {
  wire::LinkQuestion question;
  question.set_step_us(100'000);
  question.add_messages(1);
  arrivals_.answer({0, 2}, question);
  EXPECT_TRUE(take_pace().empty());
  arrivals_.answer({1, 2}, question);
  EXPECT_EQ(take_pace().at(0).second.link_answer().missed(), 0U);
}

}  // namespace
}  // namespace steward::ordering
