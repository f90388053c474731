#include "protocol/site/wide_agreement.h"

#include <gtest/gtest.h>

#include <vector>

#include "protocol/agreement/status_exchange.h"
#include "protocol/site/testing/machine_parts.h"
#include "protocol/site/wide_status.h"

namespace steward::site {
namespace {

class WideAgreementTest : public testing::MachinePartsTest {
 protected:
  using Body = wire::AgreementMessage;
  using Kinds = std::vector<Body::MessageCase>;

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

  // Returns the kinds of the messages that the present batch of events sends to a site.
  Kinds sent_to(SiteId site) {
    Kinds kinds;
    for (const SiteLinks::Output& output : flush()) {
      Body body;
      if (output.destination != site || !body.ParseFromString(output.message.body)) continue;
      kinds.push_back(body.message_case());
    }
    return kinds;
  }
  Kinds answer_to(SiteId site, const Body& body) {
    wire::SiteData data;
    data.set_site(site);
    data.add_leaves()->set_body(encode_for_sites(body, application_.rules()));
    if (body.has_proposal()) data.mutable_leaves(0)->set_attachment(empty_->encoded);
    wide_.on_message(data, data.leaves(0), out_);
    return sent_to(site);
  }
  Kinds answer_to_status(SiteId site, View view, bool has_missed = false) {
    Body body;
    body.mutable_status()->set_view(view);
    body.mutable_status()->set_has_missed(has_missed);
    return answer_to(site, body);
  }
  Kinds sent_while_idle(SiteId site, int ticks = 20) {
    for (; ticks > 0; --ticks) {
      wide_.step(agreement::TimerFired{agreement::StatusExchange::kTimer}, out_);
    }
    return sent_to(site);
  }
  void enter_view_one() {
    Body body;
    body.mutable_new_view()->set_view(1);
    answer_to(1, body);
  }
  void let_site_two_ask_twice() {
    enter_view_one();
    EXPECT_EQ(answer_to_status(2, 0), Kinds{Body::kNewView});
    EXPECT_EQ(answer_to_status(2, 0), Kinds{});
  }
  // This site commits a batch in view 1, and shows it to site 2 so often in one batch of events.
  void give_site_two_answers(int count) {
    enter_view_one();
    Body body;
    body.mutable_proposal()->set_view(1);
    body.mutable_proposal()->set_sequence(1);
    body.mutable_proposal()->set_digest(empty_->digest.str());
    answer_to(1, body);
    for (; count > 0; --count) ASSERT_EQ(answer_to_status(2, 1), Kinds{Body::kCommitted});
  }
  // The two other sites have exchanged their roles in view 2.
  void expect_answers_to_view_two(const Kinds& expected) {
    enter_view_one();
    const auto fill = [this](auto& vote) {
      vote.set_view(2);
      vote.set_sequence(1);
      vote.set_digest(empty_->digest.str());
    };
    Body body;
    fill(*body.mutable_proposal());
    EXPECT_EQ(answer_to(2, body), expected);
    fill(*body.mutable_accept());
    EXPECT_EQ(answer_to(1, body), expected);
    EXPECT_EQ(answer_to(1, body), Kinds{});
  }

  const wire::BatchPtr empty_ = wire::make_batch({});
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

TEST_F(WideAgreementTest, AsksAboutAViewInWhichTheVotersHaveOtherRoles) {
  expect_answers_to_view_two({Body::kStatus});
}

TEST_F(WideAgreementTest, RemindsASiteThatAskedForTheViewAgainTooEarly) {
  let_site_two_ask_twice();
  EXPECT_EQ(sent_while_idle(2), Kinds{Body::kStatus});
  EXPECT_EQ(answer_to_status(2, 0), Kinds{Body::kNewView});
  EXPECT_EQ(sent_while_idle(2), Kinds{});
}

TEST_F(WideAgreementTest, DoesNotRemindASiteThatHasReachedTheView) {
  let_site_two_ask_twice();
  answer_to_status(2, 1);
  EXPECT_EQ(sent_while_idle(2), Kinds{});
}

TEST_F(WideAgreementTest, TheLimitOnAnswersDoesNotCutOffTheProofOfAView) {
  give_site_two_answers(63);
  EXPECT_EQ(answer_to_status(2, 0, true), (Kinds{Body::kCommitted, Body::kNewView}));
  EXPECT_EQ(answer_to_status(2, 0, true), Kinds{});
}

TEST_F(WideAgreementTest, TheLimitOnAnswersCutsOffTheProofAtVersionEight) {
  application_.set_rules(8);
  give_site_two_answers(63);
  EXPECT_EQ(answer_to_status(2, 0), Kinds{Body::kCommitted});
}

TEST_F(WideAgreementTest, ASiteThatHasMissedMessagesAndGotNoAnswerIsRemindedAfterOneTick) {
  give_site_two_answers(64);
  EXPECT_EQ(answer_to_status(2, 0, true), Kinds{});
  EXPECT_EQ(sent_while_idle(2, 1), Kinds{Body::kStatus});
  wide_.finish_batch(out_);
  EXPECT_EQ(answer_to_status(2, 0), (Kinds{Body::kCommitted, Body::kNewView}));
}

TEST_F(WideAgreementTest, NeitherRemindsNorAsksAtVersionSeven) {
  application_.set_rules(7);
  let_site_two_ask_twice();
  EXPECT_EQ(sent_while_idle(2), Kinds{});
  expect_answers_to_view_two({});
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
