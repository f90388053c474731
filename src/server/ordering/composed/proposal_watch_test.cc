#include "server/ordering/composed/proposal_watch.h"

#include "server/ordering/testing/part_test.h"
#include "server/verify/ballot.h"

namespace steward::ordering {
namespace {

// Server 0 leads view 0. Signatures are left out, because the verifier checks them.
class ProposalWatchTest : public PartTest {
 protected:
  static wire::AgreementMessage pre_prepare(const Bytes& digest, Sequence sequence) {
    wire::AgreementMessage body;
    body.mutable_pre_prepare()->set_sequence(sequence);
    body.mutable_pre_prepare()->set_digest(digest);
    return body;
  }
  static Bytes proof_of(ServerIndex server, const wire::AgreementMessage& body) {
    wire::SignedHeader header;
    header.set_server(server);
    header.set_body(body.SerializeAsString());
    return header.SerializeAsString();
  }
  static verify::SignedProposal by_leader(const Bytes& digest) {
    return verify::read_proposal(false, proof_of(0, pre_prepare(digest, 1))).value();
  }

  void hear(ServerIndex from, const wire::AgreementMessage& body) {
    const auto proof = [&] { return proof_of(from, body); };
    watch_.heard({0, from}, body, proof, {});
  }
  void hear_vote(ServerIndex from, const Bytes& digest) {
    wire::AgreementMessage body;
    body.mutable_prepare()->set_sequence(1);
    body.mutable_prepare()->set_digest(digest);
    hear(from, body);
  }
  bool leader_is_convicted() const { return evidence_.convinces(by_leader("a")); }

  ProposalWatch watch_{false, 4, evidence_, box_};
};

TEST_F(ProposalWatchTest, TwoBatchesForOneSlotConvictTheLeader) {
  hear(0, pre_prepare("a", 1));
  hear(0, pre_prepare("a", 1));
  hear(0, pre_prepare("b", 2));
  EXPECT_FALSE(leader_is_convicted());
  hear(0, pre_prepare("b", 1));
  EXPECT_TRUE(leader_is_convicted());
}

TEST_F(ProposalWatchTest, ShowsTheProposalToAPeerThatVotesForAnotherBatch) {
  hear(0, pre_prepare("a", 1));
  hear_vote(2, "a");
  hear_vote(3, "b");
  const std::vector<step::Outgoing> sent = take_sent(wire::KIND_PROPOSALS);
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(sent[0].to, std::vector{box_.in_site(3)});
  EXPECT_EQ(body_of<wire::Proposals>(sent[0]).shown(0), by_leader("a").proof);
  EXPECT_TRUE(signing_.guilty().empty());  // A vote proves nothing.
}

TEST_F(ProposalWatchTest, AProposalThatAPeerShowsMeetsTheOneThatWasHeardHere) {
  hear(0, pre_prepare("a", 1));
  watch_.on({by_leader("a"), std::nullopt});
  EXPECT_FALSE(leader_is_convicted());
  watch_.on({by_leader("b"), std::nullopt});
  EXPECT_TRUE(leader_is_convicted());
  box_.output() = {};
  hear_vote(3, "b");
  EXPECT_TRUE(box_.output().sends.empty());
}

TEST_F(ProposalWatchTest, BothProposalsConvinceAServerThatHasHeardNeither) {
  watch_.on({by_leader("a"), by_leader("b")});
  EXPECT_TRUE(leader_is_convicted());
}

TEST_F(ProposalWatchTest, NeitherAFollowerNorDistantSlotsDisplaceTheLeadersProposal) {
  hear(2, pre_prepare("c", 1));
  hear(0, pre_prepare("a", 1));
  for (Sequence sequence = 2; sequence < 5000; ++sequence) hear(0, pre_prepare("a", sequence));
  hear(0, pre_prepare("b", 1));
  EXPECT_TRUE(leader_is_convicted());
}

}  // namespace
}  // namespace steward::ordering
