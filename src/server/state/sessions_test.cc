#include "server/state/sessions.h"

#include <gtest/gtest.h>

#include "wire/sessions.h"

namespace steward::state {
namespace {

class SessionsTest : public ::testing::Test {
 protected:
  static site::UpdateKey key(std::uint64_t session, std::uint64_t timestamp) {
    return {"client", session, timestamp};
  }
  std::optional<Sessions::Decision> decide(std::uint64_t session, std::uint64_t timestamp,
                                           const Bytes& origin, bool has_owners = true) const {
    wire::Update update;
    update.set_client("client");
    update.set_session(session);
    update.set_timestamp(timestamp);
    update.set_origin(origin);
    wire::SignedUpdate item;
    item.set_update(update.SerializeAsString());
    return sessions_.decide(item.SerializeAsString(), has_owners);
  }
  // It executes an update of the first process in a batch of its own.
  void execute(std::uint64_t session, std::uint64_t timestamp, bool has_owners = true) {
    progress_.advance(progress_.executed() + 1);
    sessions_.record(decide(session, timestamp, first_, has_owners).value(), "result");
  }

  const Bytes first_ = Bytes(wire::kOriginBytes, 'a');
  const Bytes second_ = Bytes(wire::kOriginBytes, 'b');
  ExecutionProgress progress_{nullptr, std::nullopt};
  Sessions sessions_{progress_, {.sessions = 2}};
};

TEST_F(SessionsTest, OnlyTheNextUpdateOfASessionIsExecuted) {
  execute(1, 1);
  EXPECT_EQ(decide(1, 1, first_).value().verdict, Sessions::Verdict::kDuplicate);
  EXPECT_EQ(decide(1, 2, first_).value().verdict, Sessions::Verdict::kExecute);
  EXPECT_EQ(decide(1, 3, first_).value().verdict, Sessions::Verdict::kGap);
  EXPECT_TRUE(sessions_.settled(key(1, 1)));
  EXPECT_TRUE(sessions_.due(key(1, 2)));
  EXPECT_FALSE(sessions_.settled(key(1, 3)) || sessions_.due(key(1, 3)));
  EXPECT_FALSE(sessions_.decide("\xff", true));
}

TEST_F(SessionsTest, TheLastUpdateOfASessionGetsItsFirstReplyAgain) {
  execute(1, 1);
  execute(1, 2);
  const wire::Reply again = sessions_.reply(key(1, 2), first_).value();
  EXPECT_EQ(again.sequence(), 2U);
  EXPECT_EQ(again.SerializeAsString(),
            sessions_.first_reply(decide(1, 2, first_).value(), "result").SerializeAsString());
  EXPECT_FALSE(sessions_.reply(key(1, 1), first_));
  EXPECT_FALSE(sessions_.refusal(key(1, 2), first_));
}

TEST_F(SessionsTest, ASessionBelongsToAProcessOnlyOnceSessionsHaveOwners) {
  execute(1, 1, /*has_owners=*/false);
  EXPECT_TRUE(decide(1, 2, second_));
  execute(1, 2);
  EXPECT_FALSE(decide(1, 3, second_));
  EXPECT_EQ(sessions_.reply(key(1, 3), second_).value().outcome(), wire::OUTCOME_SESSION_TAKEN);
  EXPECT_EQ(sessions_.refusal(key(1, 3), second_).value().outcome(), wire::OUTCOME_SESSION_TAKEN);
  EXPECT_EQ(sessions_.reply(key(1, 3), "").value().outcome(), wire::OUTCOME_SESSION_TAKEN);
}

TEST_F(SessionsTest, OnlyAServerSaysWhereAnExpiredSessionWasExecuted) {
  for (std::uint64_t session = 1; session <= 3; ++session) execute(session, 1);
  EXPECT_EQ(decide(1, 1, first_).value().verdict, Sessions::Verdict::kExpired);
  const wire::Reply reply = sessions_.reply(key(1, 1), first_).value();
  EXPECT_EQ(reply.outcome(), wire::OUTCOME_SESSION_EXPIRED);
  EXPECT_EQ(reply.executed_by(), 1U);
  EXPECT_EQ(reply.next_session(), 4U);
  const wire::Reply refusal = sessions_.refusal(key(1, 1), first_).value();
  EXPECT_EQ(refusal.outcome(), wire::OUTCOME_SESSION_EXPIRED);
  EXPECT_EQ(refusal.executed_by(), 0U);
}

TEST_F(SessionsTest, EveryUpdateIsSettledAfterTheEndOfTheEpoch) {
  wire::ChangePage ended;
  ended.set_ended_at(1);
  ASSERT_TRUE(progress_.load({{0, progress_.encode(1)}}, {{0, ended.SerializeAsString()}}));
  EXPECT_TRUE(sessions_.settled(key(1, 1)));
  EXPECT_FALSE(sessions_.due(key(1, 1)));
}

}  // namespace
}  // namespace steward::state
