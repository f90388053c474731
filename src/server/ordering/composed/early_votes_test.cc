#include "server/ordering/composed/early_votes.h"

#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class EarlyVotesTest : public ComposedPartTest {
 protected:
  void add_accept(View view, Sequence sequence) {
    wire::AgreementMessage body;
    body.mutable_accept()->set_view(view);
    body.mutable_accept()->set_sequence(sequence);
    body.mutable_accept()->set_digest(crypto::sha256("batch").str());
    queue_.add_site_data(std::make_shared<const wire::SiteData>(from_site_1(++added_, body)));
  }

  EarlyVotes early_{2s, machine_, queue_};
  std::uint64_t added_ = 0;
};

TEST_F(EarlyVotesTest, AVoteBeyondTheWindowPassesWhenNothingHasMovedForLong) {
  add_accept(0, 1);
  add_accept(0, 10'000);
  EXPECT_EQ(queue_.take().size(), 1U);
  early_.on_waited(900ms);
  EXPECT_TRUE(queue_.take().empty());
  early_.on_waited(100ms);
  EXPECT_EQ(queue_.take().size(), 1U);
}

TEST_F(EarlyVotesTest, VotesForAnotherViewPassOneAtATime) {
  add_accept(3, 1);
  add_accept(3, 2);
  EXPECT_TRUE(queue_.take().empty());
  early_.on_waited(1s);
  EXPECT_EQ(queue_.take().size(), 1U);
  EXPECT_TRUE(queue_.take().empty());
}

}  // namespace
}  // namespace steward::ordering
