#include "server/state/change_state.h"

#include <gtest/gtest.h>

#include "crypto/ideal.h"
#include "wire/signing.h"

namespace steward::state {
namespace {

class ChangeStateTest : public ::testing::Test {
 protected:
  ChangeStateTest() {
    keys_.clients = {key_of("first"), key_of("second"), key_of("thief"), key_of("gateway")};
    keys_.operators = {key_of("first"), key_of("second"), key_of("thief")};
    keys_.signatures = authority_.verifier();
  }

  Bytes key_of(const std::string& name) const { return authority_.signer(name)->public_key(); }
  wire::KeySignature signed_by(const std::string& name, const Bytes& statement) const {
    wire::KeySignature by;
    by.set_key(key_of(name));
    by.set_signature(authority_.signer(name)->sign(statement));
    return by;
  }
  // Its servers are "old", "new" and the absent "away". It revokes the operator "thief".
  Bytes change(std::uint64_t serial, const std::string& cluster_file = {}) const {
    wire::Change out;
    out.set_serial(serial);
    out.mutable_next()->set_cluster_file(cluster_file);
    for (const char* name : {"first", "second"}) {
      wire::ListedClient& client = *out.mutable_next()->add_clients();
      client.set_key(key_of(name));
      client.set_role(wire::ROLE_OPERATOR);
    }
    wire::KeysOfSite& site = *out.mutable_next()->add_sites();
    for (const char* name : {"old", "new", "away"}) site.add_servers(key_of(name));
    out.add_absent(key_of("away"));
    return out.SerializeAsString();
  }
  static Bytes withdrawal(std::uint64_t serial) {
    wire::Change out;
    out.set_serial(serial);
    return out.SerializeAsString();
  }

  // These return whether the step was accepted.
  bool take(const wire::ChangeStep& step, const std::string& sender = "first") {
    outcome_ = state_.execute(step.SerializeAsString(), key_of(sender), ++sequence_, rules_);
    return outcome_.result.refusal().empty();
  }
  bool propose(const Bytes& encoded, const std::string& by = "first") {
    wire::ChangeStep step;
    step.mutable_propose()->set_change(encoded);
    *step.mutable_propose()->add_signatures() =
        signed_by(by, wire::change_statement(keys_.cluster_id().view(), encoded));
    for (const wire::OperatorTurn& one : state_.page().turns()) {
      if (one.key() == key_of(by)) step.set_turn(one.turn());
    }
    last_step_ = step;
    return take(step, by);
  }
  wire::Ticket ticket_of(const std::string& name) const {
    wire::Ticket ticket;
    ticket.set_key(key_of(name));
    ticket.set_token(1);
    ticket.set_run(2);
    return ticket;
  }
  using Names = std::initializer_list<const char*>;
  wire::ChangeStep finishing(const Bytes& encoded, Names ready,
                             const wire::Absentees* told = nullptr) const {
    wire::ChangeStep step;
    wire::AllReady& all = *step.mutable_finish();
    for (const char* name : ready) {
      wire::Ticket* ticket = rules_.has(Feature::kTickets) ? all.add_tickets() : nullptr;
      if (ticket != nullptr) *ticket = ticket_of(name);
      *all.add_signatures() = signed_by(
          name, wire::ready_statement(keys_.cluster_id().view(), encoded, {}, told, ticket));
    }
    return step;
  }
  bool finish(const Bytes& encoded, Names ready = {"old", "new"}) {
    return take(finishing(encoded, ready));
  }
  // The members in `ready` have been told that those in `told` are absent.
  bool finish_without(Names absent, Names ready, Names told) {
    const auto list = [this](Names names) {
      wire::Absentees keys;
      for (const char* name : names) keys.add_keys(key_of(name));
      return keys;
    };
    const wire::Absentees signed_for = list(told);
    wire::ChangeStep step = finishing(change(1), ready, &signed_for);
    *step.mutable_finish()->mutable_absent() = list(absent);
    return take(step);
  }
  bool marks(const std::string& sender) { return take({}, sender) && outcome_.marks; }
  wire::StatusReply status() const {
    wire::StatusReply reply;
    state_.add_status(reply);
    return reply;
  }

  const crypto::IdealAuthority authority_{1};
  crypto::KeyDirectory keys_;
  ChangeState state_{&keys_};
  Sequence sequence_ = 0;
  Rules rules_ = Rules::newest();
  wire::ChangeStep last_step_;
  ChangeState::Outcome outcome_;
};

TEST_F(ChangeStateTest, EndsOnlyWhenEveryMemberIsReadyOrAbsent) {
  ASSERT_TRUE(propose(change(1)));
  EXPECT_FALSE(finish(change(1), {"old"}));
  for (const char* second : {"old", "gateway"}) {
    wire::ChangeStep step = finishing(change(1), {"old", second});
    step.mutable_finish()->mutable_tickets()->RemoveLast();
    EXPECT_FALSE(take(step));
  }
  EXPECT_EQ(state_.page().ended_at(), 0U);
  EXPECT_TRUE(finish(change(1)));
  EXPECT_EQ(state_.page().ended_at(), sequence_);
}

TEST_F(ChangeStateTest, KeepsTheTicketsOfReadyAndAbsentVoters) {
  ASSERT_TRUE(propose(change(1)));
  wire::ChangeStep step = finishing(change(1), {"old", "new"});
  *step.mutable_finish()->add_tickets() = ticket_of("away");
  ASSERT_TRUE(take(step));
  EXPECT_EQ(wire::digest_of(state_.page().tickets()), wire::digest_of(step.finish().tickets()));
}

TEST_F(ChangeStateTest, RefusesMissingAlteredForeignAndDoubledTickets) {
  ASSERT_TRUE(propose(change(1)));
  std::vector<wire::ChangeStep> steps(7, finishing(change(1), {"old", "new"}));
  steps[0].mutable_finish()->mutable_tickets()->RemoveLast();
  steps[1].mutable_finish()->mutable_tickets(0)->set_token(9);
  steps[2].mutable_finish()->mutable_tickets(0)->set_run(9);
  *steps[3].mutable_finish()->add_tickets() = ticket_of("gateway");
  *steps[4].mutable_finish()->add_tickets() = ticket_of("old");
  for (int twice = 0; twice < 2; ++twice)
    *steps[5].mutable_finish()->add_tickets() = ticket_of("away");
  rules_ = Rules(9);
  steps[6] = finishing(change(1), {"old", "new"});
  rules_ = Rules::newest();
  for (std::size_t i = 0; i < steps.size(); ++i) EXPECT_FALSE(take(steps[i])) << i;
  EXPECT_TRUE(state_.page().tickets().empty());
}

TEST_F(ChangeStateTest, AnExecutorHasNoTicket) {
  wire::Change with_executor;
  ASSERT_TRUE(with_executor.ParseFromString(change(1)));
  with_executor.mutable_next()->mutable_sites(0)->add_executors(key_of("executor"));
  const Bytes encoded = with_executor.SerializeAsString();
  ASSERT_TRUE(propose(encoded));
  EXPECT_FALSE(finish(encoded, {"old", "new", "executor"}));
  wire::ChangeStep step = finishing(encoded, {"old", "new"});
  *step.mutable_finish()->add_signatures() =
      signed_by("executor", wire::ready_statement(keys_.cluster_id().view(), encoded, {}));
  EXPECT_TRUE(take(step));
}

TEST_F(ChangeStateTest, UnderVersion9TicketsAreMalformed) {
  const wire::ChangeStep with_tickets = finishing(change(1), {"old", "new"});
  rules_ = Rules(9);
  ASSERT_TRUE(propose(change(1)));
  EXPECT_FALSE(take(with_tickets));
  EXPECT_EQ(outcome_.result.refusal(), "malformed step of a change");
  EXPECT_TRUE(finish(change(1)));
}

TEST_F(ChangeStateTest, AWithdrawnChangeDoesNotReturn) {
  ASSERT_TRUE(propose(change(1)));
  ASSERT_TRUE(propose(withdrawal(2), "second"));
  EXPECT_FALSE(propose(change(1)));
  EXPECT_FALSE(finish(change(1)));
  ASSERT_TRUE(propose(change(3)));
  EXPECT_FALSE(finish(change(1)));
  EXPECT_FALSE(propose(withdrawal(2), "second"));
  EXPECT_TRUE(finish(change(3)));
}

TEST_F(ChangeStateTest, NothingFollowsTheEndEvenInItsBatch) {
  ASSERT_TRUE(propose(change(1)));
  ASSERT_TRUE(finish(change(1)));
  --sequence_;
  EXPECT_FALSE(propose(withdrawal(2)));
  EXPECT_EQ(state_.page().pending().change(), change(1));
}

TEST_F(ChangeStateTest, NeedsDifferentOperators) {
  keys_.operators_needed = 2;
  EXPECT_FALSE(propose(change(1), "gateway"));
  ASSERT_TRUE(propose(change(1)));
  ASSERT_TRUE(propose(change(1)));
  EXPECT_FALSE(finish(change(1)));
  ASSERT_TRUE(propose(change(1), "second"));
  EXPECT_TRUE(finish(change(1)));
}

TEST_F(ChangeStateTest, OneOfSeveralOperatorsCannotDisturbTheOthers) {
  keys_.operators_needed = 2;
  ASSERT_TRUE(propose(change(1, "own"), "thief"));
  ASSERT_TRUE(propose(change(1)));
  ASSERT_TRUE(propose(withdrawal(1), "thief"));
  ASSERT_TRUE(propose(change(1, "another"), "thief"));
  EXPECT_EQ(state_.page().proposals_size(), 2);
  EXPECT_TRUE(status().change_is_pending() && status().change_lacks_approval());
  ASSERT_TRUE(propose(change(1), "second"));
  EXPECT_FALSE(status().change_lacks_approval());
  ASSERT_TRUE(propose(withdrawal(2), "thief"));
  ASSERT_TRUE(propose(change(2, "own"), "thief"));
  EXPECT_TRUE(finish(change(1)));
}

TEST_F(ChangeStateTest, AnApprovedChangeIsWithdrawnByAsManyOperators) {
  keys_.operators_needed = 2;
  ASSERT_TRUE(propose(change(1)) && propose(change(1), "second"));
  ASSERT_TRUE(propose(withdrawal(2)));
  EXPECT_TRUE(state_.page().has_pending());
  ASSERT_TRUE(propose(withdrawal(2), "thief"));
  EXPECT_FALSE(status().change_is_pending());
}

TEST_F(ChangeStateTest, ApprovingAgainTakesBackARequestToWithdraw) {
  keys_.operators_needed = 2;
  ASSERT_TRUE(propose(change(1)) && propose(change(1), "second") && propose(change(1)));
  const wire::ChangeStep late = last_step_;
  ASSERT_TRUE(propose(withdrawal(2)) && take(late));
  EXPECT_EQ(state_.page().proposals_size(), 1);
  ASSERT_TRUE(propose(change(1)));
  ASSERT_TRUE(propose(withdrawal(2), "thief"));
  EXPECT_TRUE(finish(change(1)));
}

TEST_F(ChangeStateTest, ApprovingAgainVoidsARequestToWithdrawThatIsOnItsWay) {
  keys_.operators_needed = 2;
  ASSERT_TRUE(propose(change(1)) && propose(change(1), "second"));
  const ChangeState before = state_;
  ASSERT_TRUE(propose(withdrawal(2)));
  const wire::ChangeStep held = last_step_;
  state_ = before;
  ASSERT_TRUE(propose(change(1)));
  EXPECT_FALSE(take(held));
  ASSERT_TRUE(propose(withdrawal(2), "thief"));
  EXPECT_TRUE(finish(change(1)));
}

TEST_F(ChangeStateTest, ASignatureThatWasTakenBackDoesNotReturn) {
  keys_.operators_needed = 2;
  ASSERT_TRUE(propose(change(1)));
  wire::ChangeStep copy = last_step_;
  ASSERT_TRUE(propose(withdrawal(1)));
  EXPECT_FALSE(status().change_is_pending());
  const Bytes page = state_.collect().at(0).value();
  state_ = ChangeState(&keys_);
  ASSERT_TRUE(state_.load({{0, page}}));
  EXPECT_FALSE(take(copy));
  copy.set_turn(2);
  EXPECT_FALSE(take(copy, "thief"));
  ASSERT_TRUE(propose(change(1), "thief"));
  EXPECT_FALSE(state_.page().has_pending());
  EXPECT_TRUE(propose(change(1)) && state_.page().has_pending());
}

TEST_F(ChangeStateTest, ASignatureThatWasTakenBackDoesNotJoinTheApprovedChange) {
  keys_.operators_needed = 2;
  ASSERT_TRUE(propose(change(1)));
  const wire::ChangeStep copy = last_step_;
  ASSERT_TRUE(propose(withdrawal(1)));
  ASSERT_TRUE(propose(change(1), "thief") && propose(change(1), "second"));
  EXPECT_FALSE(take(copy, "thief"));
  EXPECT_EQ(state_.page().pending().signatures_size(), 2);
}

TEST_F(ChangeStateTest, ProposalsAreBounded) {
  keys_.operators_needed = 2;
  std::size_t taken = 0;
  for (char name = 'a'; name <= 'h'; ++name) {
    keys_.operators.push_back(key_of({name}));
    taken += propose(change(1, std::string(500 << 10, name)), {name}) ? 1U : 0U;
  }
  EXPECT_EQ(taken, 6U);
}

TEST_F(ChangeStateTest, AnOperatorThatIsBeingRevokedMarksOnlyUntilAnotherDoes) {
  keys_.operators_needed = 2;
  ASSERT_TRUE(propose(change(1)) && propose(change(1), "thief"));
  EXPECT_TRUE(marks("thief"));
  EXPECT_TRUE(marks("first"));
  EXPECT_FALSE(marks("thief"));
  EXPECT_TRUE(marks("second"));
}

TEST_F(ChangeStateTest, OtherMembersAreAbsentOnlyIfAMajorityHasSignedForThat) {
  ASSERT_TRUE(propose(change(1)));
  EXPECT_FALSE(finish_without({"old", "new", "away"}, {}, {}));
  EXPECT_FALSE(finish_without({"old", "away"}, {"new"}, {"old", "away"}));
  EXPECT_FALSE(finish_without({"old"}, {"new", "away"}, {}));
  EXPECT_FALSE(finish_without({"old"}, {"new"}, {"old"}));
  EXPECT_TRUE(finish_without({"old"}, {"new", "away"}, {"old"}));
}

TEST_F(ChangeStateTest, UnderVersion7OneOperatorWithdrawsAndTheNewFieldsAreMalformed) {
  rules_ = Rules::first_with(Feature::kReconfiguration);
  keys_.operators_needed = 2;
  ASSERT_TRUE(propose(change(1)));
  EXPECT_TRUE(state_.page().has_pending() && status().change_lacks_approval());
  EXPECT_FALSE(finish_without({"old"}, {"new", "away"}, {"old"}));
  EXPECT_EQ(outcome_.result.refusal(), "malformed step of a change");
  ASSERT_TRUE(propose(withdrawal(2), "second"));
  EXPECT_FALSE(state_.page().has_pending());
  last_step_.set_turn(0);
  EXPECT_FALSE(take(last_step_));
  EXPECT_EQ(outcome_.result.refusal(), "malformed step of a change");
}

TEST_F(ChangeStateTest, AChangeOfAnEarlierEpochIsRefused) {
  keys_.epoch_id = crypto::sha256("later").str();
  EXPECT_FALSE(propose(change(1)));
}

TEST_F(ChangeStateTest, SurvivesACheckpointAndLeavesNoPageInTheNextEpoch) {
  EXPECT_TRUE(state_.collect().empty());
  ASSERT_TRUE(propose(change(1)));
  const Bytes page = state_.collect().at(0).value();
  state_ = ChangeState(&keys_);
  ASSERT_TRUE(state_.load({{0, page}}));
  EXPECT_TRUE(finish(change(1)));
  state_.begin_epoch();
  EXPECT_EQ(state_.collect().at(0), std::nullopt);
}

}  // namespace
}  // namespace steward::state
