#include "server/ordering/steward/site_messages.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

class SiteMessagesTest : public PartTest {
 protected:
  SiteMessagesTest() : PartTest({0, 0}, three_sites(WideProtocol::kSteward)) {
    give_keys_to_signer();
  }

  void accept(Sequence sequence, Promises promises = Promises::kAllowed) {
    hierarchy::Sign decided{sequence, {}, nullptr, true};
    decided.body.mutable_accept()->set_sequence(sequence);
    messages_.sign(decided, promises);
  }
  // Ends the step, lets the site sign, and returns the site messages.
  std::vector<step::Outgoing> finish_step() {
    messages_.finish_step({});
    messages_.check_invariants();
    run_jobs();
    for (const step::Outgoing& share : take_sent(wire::KIND_SHARE)) {
      add_peers_shares(body_of<wire::Share>(share));
    }
    for (const site::StatementId& group : run_jobs()) messages_.on_signed(group);
    return take_sent(wire::KIND_SITE_WORD);
  }

  SiteMessages messages_{epoch_, signing_, signer_, box_};
};

TEST_F(SiteMessagesTest, TheVotesOfOneStepShareASignature) {
  accept(1);
  accept(2);
  const auto messages = finish_step();
  ASSERT_EQ(messages.size(), 2U);
  EXPECT_TRUE(messages[0].to_self && messages[0].promise);
  const auto first = body_of<wire::SiteData>(messages[0]);
  EXPECT_EQ(first.leaf_count(), 2U);
  EXPECT_EQ(first.signature(), body_of<wire::SiteData>(messages[1]).signature());
}

TEST_F(SiteMessagesTest, SignsADelayedPromiseLaterAndADroppedOneNever) {
  accept(1, Promises::kDelayed);
  accept(2, Promises::kDropped);
  EXPECT_TRUE(finish_step().empty());
  messages_.sign_delayed();
  EXPECT_EQ(body_of<wire::SiteData>(finish_step().at(0)).leaf_count(), 1U);
}

TEST_F(SiteMessagesTest, SignsNothingThatItDecidedBeforeALossOfState) {
  accept(1);
  accept(2, Promises::kDelayed);
  messages_.forget_all();
  messages_.sign_delayed();
  EXPECT_TRUE(finish_step().empty());
}

}  // namespace
}  // namespace steward::ordering
