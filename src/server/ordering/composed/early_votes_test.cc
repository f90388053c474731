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

  EarlyVotes early_{2s, epoch_.cluster.quorums(), machine_, queue_};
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

TEST_F(EarlyVotesTest, VotesForAViewWhoseProofWasMissedAllPassUntilAViewIsInstalled) {
  for (Sequence n = 1; n <= 100; ++n) add_accept(1, n);
  for (int wait = 1; wait < 4; ++wait) {
    early_.on_waited(1s);
    EXPECT_EQ(queue_.take().size(), 1U);
  }
  early_.on_waited(1s);
  while (!queue_.take().empty()) continue;
  EXPECT_EQ(queue_.size(), 0U);
  add_accept(1, 101);
  EXPECT_EQ(queue_.take().size(), 1U);

  wire::AgreementMessage body;
  body.mutable_new_view()->set_view(1);
  wire::LmEvent event;
  *event.mutable_site_data() = from_site_1(1, body);
  execute({event.SerializeAsString()});
  ASSERT_EQ(machine_.wide().installed, 1U);
  add_accept(4, 1);
  EXPECT_TRUE(queue_.take().empty());
  early_.on_waited(1s);
  EXPECT_TRUE(queue_.take().empty());
}

TEST_F(EarlyVotesTest, ASiteThatMayBeByzantineCannotEndTheHoldingBack) {
  ClusterConfig byzantine = epoch_.cluster;
  byzantine.wide = WideProtocol::kPbft;
  byzantine.site_faults = 1;
  byzantine.sites.resize(4);
  EarlyVotes early(2s, byzantine.quorums(), machine_, queue_);
  for (Sequence n = 1; n <= 100; ++n) add_accept(1, n);
  for (int wait = 0; wait < 10; ++wait) {
    early.on_waited(1s);
    EXPECT_EQ(queue_.take().size(), 1U);
  }
}

}  // namespace
}  // namespace steward::ordering
