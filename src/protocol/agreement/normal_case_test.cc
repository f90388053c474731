#include "protocol/agreement/normal_case.h"

#include <gtest/gtest.h>

#include "protocol/agreement/ballot.h"
#include "protocol/agreement/testing/parts.h"

namespace steward::agreement {
namespace {

TEST(NormalCase, OnlyTheLeaderProposesAndOnlyWithinItsWindow) {
  EXPECT_FALSE(Parts(part_options(1)).normal_case.can_propose());
  Parts leader(part_options(0));
  EXPECT_FALSE(leader.normal_case.has_open_slots());
  for (Sequence n = 1; n <= leader.options.window; ++n) {
    ASSERT_TRUE(leader.normal_case.can_propose());
    leader.normal_case.propose(wire::make_batch({"a"}), leader.actions);
    EXPECT_EQ(leader.take().sends.at(0).body.pre_prepare().sequence(), n);
  }
  EXPECT_FALSE(leader.normal_case.can_propose());
  EXPECT_TRUE(leader.normal_case.has_open_slots());
}

TEST(NormalCase, ActsOnAQuorumThatFormedWhileItCouldNotVote) {
  Options options = part_options(1);
  options.voting = false;
  Parts peer(options);
  const wire::BatchPtr batch = wire::make_batch({"a"});
  peer.log.propose(1, {0, batch, {}, true}, peer.actions);
  wire::AgreementMessage prepare;
  fill_ballot(*prepare.mutable_prepare(), {0, 1, batch->digest});
  for (const PeerId from : {2U, 3U})
    EXPECT_TRUE(peer.normal_case.receive(message_from(from, prepare), peer.actions));
  EXPECT_TRUE(peer.take().sends.empty());
  peer.incarnations.start_voting();
  peer.normal_case.resume_voting(peer.actions);
  EXPECT_TRUE(peer.take().sends.at(0).body.has_commit());
}

}  // namespace
}  // namespace steward::agreement
