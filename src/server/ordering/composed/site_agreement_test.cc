#include "server/ordering/composed/site_agreement.h"

#include "protocol/agreement/ballot.h"
#include "protocol/agreement/testing/verifier.h"
#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class SiteAgreementTest : public ComposedPartTest {
 protected:
  SiteAgreementTest() : ComposedPartTest({0, 0}) {
    EXPECT_TRUE(agreement_.open({}, gate_).ok());
    EXPECT_TRUE(agreement_.replay().commits.empty());
  }

  SiteAgreement agreement_{epoch_, box_};
};

TEST_F(SiteAgreementTest, ProposesOnlyWhenItMayVoteAndAfterASyncedWrite) {
  EXPECT_FALSE(agreement_.can_propose());
  (void)agreement_.step(agreement::StartVoting{});
  ASSERT_TRUE(agreement_.can_propose());
  box_.output() = {};
  EXPECT_TRUE(agreement_.step(agreement::Propose{wire::make_batch({"event"})}).commits.empty());
  EXPECT_TRUE(box_.output().sync);
  const step::Outgoing proposal = take_sent(wire::KIND_AGREEMENT).at(0);
  EXPECT_TRUE(proposal.promise && proposal.sign && proposal.to_self);
  EXPECT_EQ(proposal.to, box_.others());
  EXPECT_EQ(proposal.attachment->items, std::vector<Bytes>{"event"});
}

TEST_F(SiteAgreementTest, ReservesOnlyWhileItIsBusyAndAllowedTo) {
  ReservationNeed& need = agreement_.reservation_need();
  const wire::BatchPtr batch = wire::make_batch({});
  for (Sequence n = 1; n <= 4; ++n) {
    EXPECT_FALSE(need.follow(Rules::newest()));
    wire::AgreementMessage body;
    agreement::fill_ballot(*body.mutable_committed(), {0, n, batch->digest});
    (void)agreement_.step(TestVerifier::vouch({1, body, batch, {}}));
  }
  EXPECT_FALSE(need.follow(Rules(9)));
  EXPECT_TRUE(need.follow(Rules::newest()).value().is_wanted);
  EXPECT_FALSE(need.follow(Rules::newest()));
  box_.set_time(box_.now() + 1s);
  EXPECT_FALSE(need.follow(Rules::newest()).value().is_wanted);
}

TEST_F(SiteAgreementTest, AsksForACertificateAboveTheStoredOne) {
  box_.output() = {};
  agreement_.ask_for_certificate(128);
  const auto body = body_of<wire::AgreementMessage>(take_sent(wire::KIND_AGREEMENT).at(0));
  EXPECT_EQ(body.status().stable(), 128U);
}

}  // namespace
}  // namespace steward::ordering
