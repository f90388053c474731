#include "service/kv/glob.h"
#include "service/testing/guarded_store_case.h"

namespace steward::kv {
namespace {

class Messages : public GuardedStoreTest {
 protected:
  Follower::Handle subscribe(Topic::Kind kind, const Bytes& name) {
    const Follower::Handle handle = follower_.subscribe(kind, name);
    follower_.run(store_);
    return handle;
  }
  Lines seen(Follower::Handle handle) {
    follower_.run(store_);
    return std::exchange(follower_.seen[handle], {});
  }
  void write(const Lines& lines) { send("operator", request_of_lines(lines)); }
  void let_lapse() {
    for (int i = 0; i < 4; ++i) store_.advance_time(store_.next_expiry(store_.time()).value());
    EXPECT_FALSE(store_.has_deadlines());
  }
  void overflow_log(const std::string& command) {
    MessagesRequest order;
    order.set_log_bytes(MessageLog::kMinBytes);
    Request request;
    request.set_messages(order.SerializeAsString());
    EXPECT_FALSE(send("gateway", request).has_messages());
    EXPECT_TRUE(send("operator", request).has_messages());
    write(Lines(50, command));
  }
  Lines resumed(const Bytes& client, const Bytes& prefix, std::uint64_t position) {
    TestFollower next{client, Follower(++last_id_ * 100, position)};
    const Follower::Handle handle = next.subscribe(Topic::PREFIX, prefix);
    next.run(store_);
    return next.seen[handle];
  }
  std::uint64_t logged() { return store_.records_of_state().at(5)->size(); }

  TestFollower follower_;
  std::uint64_t last_id_ = 0;
};

TEST_F(Messages, NothingIsKeptWithoutSubscribers) {
  write({"NOTIFYEVENTS KEA", "PUBLISH a 1", "SET a 1"});
  const auto handle = subscribe(Topic::CHANNEL, "a");
  write({"PUBLISH b 1", "SET a 2", "PUBLISH a 2"});
  EXPECT_EQ(logged(), 1U);
  restart();
  EXPECT_EQ(seen(handle), Lines{"a=2"});
  follower_.core.unsubscribe(handle);
  follower_.run(store_);
  EXPECT_TRUE(follower_.core.is_idle());
  EXPECT_EQ(logged(), 0U);
  EXPECT_FALSE(store_.has_deadlines());
}

TEST_F(Messages, TheIndexFindsExactlyThePatternsThatMatch) {
  std::map<Bytes, Follower::Handle> patterns;
  for (const char* one :
       {"", "*", "a", "a*", "ab", "ab*", "a?", "a*c", "a\\*", "[ab]*", "abd*", "a\\"})
    patterns[one] = subscribe(Topic::PATTERN, one);
  EXPECT_EQ(run("gateway", "PUBSUB NUMPAT"), "12");
  for (const Bytes channel : {"a", "ab", "abc", "abe", "a*", "b", "c", "a\\"}) {
    const std::string receivers = run("gateway", "PUBLISH " + channel + " x");
    std::size_t expected = 0;
    for (const auto& [pattern, handle] : patterns) {
      const std::size_t count = glob_match(pattern, channel) ? 1 : 0;
      EXPECT_EQ(seen(handle).size(), count) << pattern << " " << channel;
      expected += count;
    }
    EXPECT_EQ(receivers, std::to_string(expected));
  }
}

TEST_F(Messages, ASubscriberWhoseAnswerIsLostMissesNothing) {
  const auto first = subscribe(Topic::CHANNEL, "a");
  write({"PUBLISH a 1"});
  const auto second = follower_.subscribe(Topic::CHANNEL, "a");
  Bytes answer;
  follower_.run(store_, &answer);
  EXPECT_EQ(run("gateway", "PUBLISH a 2"), "2");
  follower_.run(store_, &answer);
  follower_.core.on_result(Follower::Request::Kind::kUpdate, answer, 0);
  EXPECT_EQ(seen(first), (Lines{"a=1", "a=2"}));
  EXPECT_EQ(seen(second), Lines{"a=2"});

  const auto third = follower_.subscribe(Topic::CHANNEL, "a");
  follower_.run(store_, &answer);
  write({"PUBLISH a 3"});
  follower_.core.on_result(Follower::Request::Kind::kUpdate, Error{ErrorCode::kUnknown, ""}, 0);
  EXPECT_EQ(seen(third), Lines{"CLUSTERDOWN"});
  EXPECT_EQ(seen(first), Lines{"a=3"});
  EXPECT_EQ(run("gateway", "PUBSUB NUMSUB a"), "a 2");
}

TEST_F(Messages, ASubscriberThatLeavesGetsExactlyTheMessagesThatCountedIt) {
  const auto handle = subscribe(Topic::CHANNEL, "a");
  EXPECT_EQ(run("gateway", "PUBLISH a 1"), "1");
  follower_.core.drain(handle);
  Bytes answer;
  follower_.run(store_, &answer);
  restart();
  EXPECT_EQ(run("gateway", "PUBLISH a 2"), "0");
  follower_.core.on_result(Follower::Request::Kind::kUpdate, answer, 0);
  EXPECT_EQ(seen(handle), Lines{"a=1"});
  EXPECT_TRUE(follower_.core.is_idle());
  EXPECT_FALSE(store_.has_deadlines());
}

TEST_F(Messages, WhatIsUndonePublishesNothing) {
  set_rule(true, "gateway", "+@all &* ~a*");
  const auto channel = subscribe(Topic::CHANNEL, "a");
  const auto keys = subscribe(Topic::PREFIX, "a");
  Request request = request_of_lines({"PUBLISH a 1", "SET a 1", "GET b"});
  request.set_atomic(true);
  send("gateway", request);
  write({"PUBLISH a 2", "EVAL redis.call('publish','a',3)redis.call('set','a',3)while_1_do_end 0"});
  EXPECT_EQ(seen(channel), Lines{"a=2"});
  EXPECT_EQ(seen(keys), Lines());
}

TEST_F(Messages, AWatchSeesEveryKindOfChange) {
  const auto handle = subscribe(Topic::PREFIX, "a");
  write({"MSET a 1 b 1", "APPEND a 2", "RENAME a ab", "PEXPIRE ab 5", "SET ac 1 PX 5",
         "APPEND ad " + std::string(300, 'x')});
  store_.advance_time(2000);
  write({"INCR ab"});
  store_.remove_expired();
  write({"FLUSHALL"});
  EXPECT_EQ(seen(handle), (Lines{"a=1", "a=12", "ab=12", "DELETED a", "ac=1", "PUT ad",
                                 "DELETED ab", "ab=1", "DELETED ac", "FLUSHED "}));
}

TEST_F(Messages, RulesFilterNotificationsAndEndSubscriptions) {
  set_rule(true, "gateway", "+@all ~own:* &__key* &a");
  EXPECT_EQ(seen(subscribe(Topic::PATTERN, "*")), Lines{"NOPERM"});
  EXPECT_EQ(seen(subscribe(Topic::PREFIX, "own")), Lines{"NOPERM"});
  const auto events = subscribe(Topic::PATTERN, "__keyevent@*");
  const auto channel = subscribe(Topic::CHANNEL, "a");
  write({"NOTIFYEVENTS EA", "MSET secret 1 own:a 1"});
  set_rule(true, "gateway", "-subscribe");
  EXPECT_EQ(run("gateway", "PUBLISH a 1"), "0");
  set_rule(true, "gateway", "+subscribe");
  write({"PUBLISH a 2"});
  EXPECT_EQ(seen(channel), Lines{"NOPERM"});
  EXPECT_EQ(seen(events), Lines{"__keyevent@0__:set=own:a"});
}

TEST_F(Messages, ALapsedFollowerGoesOnUntilTheLogHasPassedIt) {
  const auto handle = subscribe(Topic::CHANNEL, "a");
  let_lapse();
  restart();
  EXPECT_EQ(run("gateway", "PUBLISH a 1"), "0");
  follower_.core.renew();
  EXPECT_EQ(seen(handle), Lines{"a=1"});
  EXPECT_EQ(run("gateway", "PUBSUB CHANNELS"), "a");
  let_lapse();
  overflow_log("PUBLISH a 2");
  EXPECT_EQ(logged(), 0U);
  EXPECT_EQ(seen(handle), Lines{"LOST"});
}

TEST_F(Messages, AWatchResumesOnlyWhereAllItsChangesWereLogged) {
  subscribe(Topic::CHANNEL, "early");
  write({"PUBLISH early 1", "SET ab 0"});
  follower_ = {.core = Follower(50)};
  const auto handle = subscribe(Topic::PREFIX, "a");
  const std::uint64_t position = follower_.core.position();
  let_lapse();
  write({"MSET ab 1 ac 1"});
  EXPECT_EQ(resumed("gateway", "ab", position), Lines{"ab=1"});
  EXPECT_EQ(resumed("gateway", "ab", position - 1), Lines{"LOST"});
  EXPECT_EQ(resumed("gateway", "ab", position + 3), Lines{"LOST"});
  EXPECT_EQ(resumed("gateway", "", position), Lines{"LOST"});
  EXPECT_EQ(resumed("another", "ab", position), Lines{"LOST"});
  overflow_log("SET ab 2");
  EXPECT_EQ(resumed("gateway", "ab", position), Lines{"LOST"});
  EXPECT_EQ(seen(handle), Lines{"LOST"});
}

TEST_F(Messages, ALaterWatchDoesNotVouchForAnEarlierPosition) {
  follower_.core.unsubscribe(subscribe(Topic::PREFIX, "a"));
  follower_.run(store_);
  const std::uint64_t position = follower_.core.position();
  write({"SET a unlogged"});
  subscribe(Topic::PREFIX, "a");
  EXPECT_EQ(resumed("gateway", "a", position), Lines{"LOST"});
}

TEST_F(Messages, ARestoreEndsAllSubscriptions) {
  const auto handle = subscribe(Topic::CHANNEL, "a");
  saved_.save(store_);
  restore(saved_);
  EXPECT_EQ(seen(handle), Lines{"LOST"});
  const auto again = subscribe(Topic::CHANNEL, "a");
  write({"PUBLISH a 1"});
  EXPECT_EQ(seen(again), Lines{"a=1"});
}

TEST_F(Messages, AQuotaBindsOneKeyAndLapsedFollowersMakeRoom) {
  const auto costly = [](int i) { return Bytes(246, '?') + std::to_string(10 + i); };
  for (int i = 0; i < 8; ++i) EXPECT_EQ(seen(subscribe(Topic::PATTERN, costly(i))), Lines());
  EXPECT_EQ(seen(subscribe(Topic::PATTERN, costly(32))), Lines{"ERR"});
  follower_ = {"another"};
  EXPECT_EQ(seen(subscribe(Topic::PATTERN, costly(32))), Lines());
  let_lapse();
  follower_ = {.core = Follower(50)};
  EXPECT_EQ(seen(subscribe(Topic::PATTERN, costly(32))), Lines());
}

}  // namespace
}  // namespace steward::kv
