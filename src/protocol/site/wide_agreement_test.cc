#include "protocol/site/wide_agreement.h"

#include <gtest/gtest.h>

#include <vector>

#include "protocol/site/testing/machine_parts.h"

namespace steward::site {
namespace {

class WideAgreementTest : public testing::MachinePartsTest {
 protected:
  // Returns an Accept as site 1 sends it.
  static wire::SiteData accept(View view, Sequence sequence, const Bytes& digest = {}) {
    wire::AgreementMessage body;
    body.mutable_accept()->set_view(view);
    body.mutable_accept()->set_sequence(sequence);
    body.mutable_accept()->set_digest(digest);
    wire::SiteData data;
    data.set_site(1);
    data.add_leaves()->set_body(body.SerializeAsString());
    return data;
  }

  const testing::Keys keys_ = testing::make_keys(config_);
  const Bytes update_ = testing::signed_update(keys_, *keys_.client, 1, 1, "payload");
};

TEST_F(WideAgreementTest, ExecutesAnUpdateOnceAnotherSiteAcceptsIt) {
  wide_.on_client_update(update_, out_);
  wide_.propose_pending(out_);
  const auto outputs = flush();
  ASSERT_GE(outputs.size(), 2U);
  EXPECT_TRUE(application_.updates().empty());
  const wire::SiteData data = accept(0, 1, outputs[0].message.attachment->digest.str());
  wide_.on_message(data, data.leaves(0), out_);
  EXPECT_EQ(application_.updates(), std::vector<Bytes>{update_});
  EXPECT_FALSE(wide_.pending().knows(update_key(update_).value()));
}

// Site 2 may have dropped the proposal, and its acknowledgement may come after its question.
TEST_F(WideAgreementTest, AnswersWithItsPositionInsteadOfABatchThatIsStillOnTheLink) {
  wide_.on_client_update(update_, out_);
  wide_.propose_pending(out_);
  wire::SiteData data = accept(0, 1, flush().at(0).message.attachment->digest.str());
  wide_.on_message(data, data.leaves(0), out_);
  flush();
  wire::AgreementMessage body;
  body.mutable_status();
  data.set_site(2);
  data.mutable_leaves(0)->set_body(body.SerializeAsString());
  wide_.on_message(data, data.leaves(0), out_);
  const auto answer = flush();
  ASSERT_EQ(answer.size(), 1U);
  ASSERT_TRUE(body.ParseFromString(answer[0].message.body));
  EXPECT_EQ(body.status().committed(), 1U);
}

TEST_F(WideAgreementTest, IsNotReadyForVotesThatTheCoreWouldLose) {
  using Readiness = WideAgreement::Readiness;
  EXPECT_EQ(wide_.readiness(accept(0, 2 * kInterval)), Readiness::kReady);
  EXPECT_EQ(wide_.readiness(accept(0, 2 * kInterval + 1)), Readiness::kBeyondWindow);
  EXPECT_EQ(wide_.readiness(accept(1, 1)), Readiness::kOtherView);
  memory_.start(1);
  EXPECT_EQ(wide_.readiness(accept(0, 1)), Readiness::kNotListening);
}

TEST_F(WideAgreementTest, ProposesNothingUntilItsFirstStateIsInstalled) {
  wanted_.want_initial_state(out_);
  EXPECT_FALSE(wide_.may_propose());
  EXPECT_TRUE(wide_.on_state_vote(SiteVote::kStateGone, out_));
  EXPECT_FALSE(wide_.may_propose());
  application_.hold({});
  EXPECT_TRUE(wide_.on_state_vote(SiteVote::kStateHeld, out_));
  EXPECT_TRUE(out_.installed);
  EXPECT_TRUE(wide_.may_propose());
}

}  // namespace
}  // namespace steward::site
