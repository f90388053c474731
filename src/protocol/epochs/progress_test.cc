#include "protocol/epochs/progress.h"

#include <gtest/gtest.h>

#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

class ProgressTest : public testing::Test {
 protected:
  static constexpr Sequence kMark = 7;

  ProgressTest() {
    for (ServerIndex index = 0; index < 4; ++index) answer(index, kMark, "state");
  }

  Bytes key_of(ServerIndex index) const { return proposal_.next->member({0, index}).key; }
  void answer(ServerIndex index, Sequence position, BytesView content) {
    wire::EpochReply reply;
    wire::SharedState& state = *reply.add_offers();
    state.set_position(position);
    state.set_digest(crypto::sha256(content).str());
    *reply.mutable_ticket() = make_ticket(key_of(index), 10 + index, 20 + index);
    const Bytes statement = wire::ready_statement(
        cluster_.chain().cluster_id(), proposal_.encoded(), state, nullptr, &reply.ticket());
    reply.mutable_readiness()->set_signature(cluster_.signer(key_of(index)).sign(statement));
    replies_[key_of(index)] = reply;
  }
  Progress progress() { return progress_of(cluster_.chain(), proposal_, kMark, replies_); }
  std::vector<std::string> waiting() {
    std::vector<std::string> lines;
    for (const auto& [member, reason, is_silent] : progress().waiting) {
      lines.push_back(to_string(member.id) + " " + reason);
    }
    return lines;
  }

  ChangingCluster cluster_{1};
  Proposal proposal_ = cluster_.chain().read(cluster_.sign(cluster_.with_replaced({0, 2}))).value();
  std::map<Bytes, wire::EpochReply> replies_;
};

TEST_F(ProgressTest, WaitsForTheNewServerThoughTheOthersAreAQuorum) {
  EXPECT_TRUE(waiting().empty());
  EXPECT_EQ(progress().ready.signatures_size(), 4);
  replies_.erase(key_of(2));
  EXPECT_EQ(waiting(), std::vector<std::string>{"0.2 does not answer"});
  proposal_.absent = {key_of(2)};
  EXPECT_TRUE(waiting().empty());
}

TEST_F(ProgressTest, NamesWhoSignsAnotherStateOrNothingThatHolds) {
  answer(0, kMark, "another state");
  EXPECT_EQ(waiting(), std::vector<std::string>{"0.0 holds another state than most others"});
  answer(0, kMark - 1, "state");
  EXPECT_EQ(waiting(), std::vector<std::string>{"0.0 is not ready"});
  replies_[key_of(0)] = replies_[key_of(1)];
  EXPECT_EQ(waiting(), std::vector<std::string>{"0.0 is not ready"});
}

TEST_F(ProgressTest, AnObstacleIsShortAndCannotControlTheTerminal) {
  replies_[key_of(1)].Clear();
  replies_[key_of(1)].mutable_readiness()->set_obstacle("\x1b[2J\n" + std::string(5000, 'x'));
  const std::string line = waiting().at(0);
  EXPECT_LT(line.size(), 400U);
  EXPECT_EQ(line.find_first_of("\x1b\n"), std::string::npos);
}

TEST_F(ProgressTest, ASignatureHoldsOnlyWithTheTicketThatItCovers) {
  EXPECT_EQ(progress().ready.tickets_size(), 4);
  replies_[key_of(0)].mutable_ticket()->set_token(1);
  replies_[key_of(1)].mutable_ticket()->set_run(1);
  replies_[key_of(2)].clear_ticket();
  EXPECT_EQ(waiting(),
            (std::vector<std::string>{"0.0 is not ready", "0.1 is not ready", "0.2 is not ready"}));
}

TEST_F(ProgressTest, ListsTheTicketOfAnAbsentVoterThatAnswersUnderItsOwnKey) {
  proposal_.absent = {key_of(3)};
  const std::vector<Member> absent = absent_voters(cluster_.chain(), proposal_);
  ASSERT_EQ(absent.size(), 1U);
  EXPECT_EQ(absent[0].key, key_of(3));
  replies_.erase(key_of(3));
  EXPECT_EQ(progress().ready.tickets_size(), 3);

  *replies_[key_of(3)].mutable_ticket() = make_ticket(key_of(0), 5, 6);
  const wire::AllReady ready = progress().ready;
  EXPECT_EQ(ready.signatures_size(), 3);
  EXPECT_TRUE(confirms(ready.tickets(), make_ticket(key_of(3), 5, 6)));
  EXPECT_FALSE(admits(ready.tickets(), make_ticket(key_of(0), 5, 6)));
}

}  // namespace
}  // namespace steward::epochs
