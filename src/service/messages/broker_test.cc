#include "service/request/glob.h"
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
    for (int i = 0; i < 4; ++i) store_.advance_time({store_.next_expiry(store_.time()).value()});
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
  void begin_at_version_8() { store_ = new_store(Rules::first_with(Feature::kMessageLog)); }
  // It answers the signal and one read, and returns the number of receipts in each turn.
  std::vector<std::size_t> read_one_page() {
    using Kind = Follower::Request::Kind;
    Follower& core = follower_.core;
    core.on_result(Kind::kSignal, wire::encode_signal(store_.signal(wire::Signal::kMessages)), 0);
    core.on_result(Kind::kQuery, store_.query_from("gateway", core.take_requests().at(0).payload),
                   0);
    for (std::vector<std::size_t> turns;; core.next_turn()) {
      std::size_t& receipts = turns.emplace_back();
      const std::vector<Follower::Notice> notices = core.take_notices();
      for (const Follower::Notice& notice : notices) receipts += notice.handles.size();
      EXPECT_EQ(core.position(), notices.at(notices.size() - 1).position + 1);
      if (!core.has_backlog()) return turns;
      EXPECT_TRUE(core.take_requests().empty());
    }
  }
  // Each of these patterns has its own shape, and weighs 256 bytes.
  Lines subscribe_costly(int number) {
    return seen(subscribe(Topic::PATTERN, "?" + std::to_string(10 + number) + Bytes(245, '?')));
  }
  void adopt(Rules rules = Rules::newest()) {
    KvStore regenerated = new_store(rules);
    regenerated.continue_from(store_);
    store_ = std::move(regenerated);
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
  store_.advance_time({2000});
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
  for (int i = 0; i < 32; ++i) EXPECT_EQ(subscribe_costly(i), Lines());
  restart();
  EXPECT_EQ(subscribe_costly(32), Lines{"ERR"});
  follower_ = {"another"};
  EXPECT_EQ(subscribe_costly(32), Lines());
  let_lapse();
  follower_ = {.core = Follower(50)};
  EXPECT_EQ(subscribe_costly(32), Lines());
}

TEST_F(Messages, ThePatternsOfACrashedFollowerDoNotBlockTheSameOnes) {
  for (const std::uint64_t id : {50U, 60U}) {
    follower_ = {.core = Follower(id)};
    for (int i = 0; i < 32; ++i) EXPECT_EQ(subscribe_costly(i), Lines());
  }
}

TEST_F(Messages, AtVersion8EachPatternCountsUntilTheRaise) {
  begin_at_version_8();
  const auto pattern = [](int i) { return Bytes(246, '?') + std::to_string(10 + i); };
  for (int i = 0; i < 8; ++i) EXPECT_EQ(seen(subscribe(Topic::PATTERN, pattern(i))), Lines());
  EXPECT_EQ(seen(subscribe(Topic::PATTERN, pattern(8))), Lines{"ERR"});
  EXPECT_FALSE(follower_.core.shares_watches());
  EXPECT_EQ(run("gateway", "PUBLISH " + pattern(0) + " x"), "1");
  store_.set_rules(kNewestRules);
  EXPECT_EQ(seen(subscribe(Topic::PATTERN, pattern(8))), Lines());
  EXPECT_TRUE(follower_.core.shares_watches());
  EXPECT_EQ(run("gateway", "PUBLISH " + pattern(0) + " x"), "1");
}

TEST_F(Messages, OneReadCoversABurstDespiteIdleSubscriptions) {
  for (int i = 1000; i < 3000; ++i) {
    const Bytes number = std::to_string(i);
    follower_.subscribe(Topic::CHANNEL, "silent");
    for (const Bytes& pattern : {"b*:session:" + number, "b*:" + number + ":*", "busy" + number}) {
      follower_.subscribe(Topic::PATTERN, pattern);
    }
  }
  subscribe(Topic::CHANNEL, "busy:session:none");
  EXPECT_EQ(run("gateway", "PUBSUB NUMPAT"), "6000");
  for (int i = 0; i < 500; ++i) write({"PUBLISH busy:session:none x"});
  EXPECT_EQ(read_one_page(), std::vector<std::size_t>{500});
}

TEST_F(Messages, APageWithManyReceiversTakesSeveralTurns) {
  constexpr std::size_t kTurn = Follower::kReceiptsPerTurn;
  for (std::size_t i = 0; i < kTurn / 64; ++i) follower_.subscribe(Topic::CHANNEL, "a");
  follower_.run(store_);
  write(Lines(160, "PUBLISH a x"));
  EXPECT_EQ(read_one_page(), (std::vector{kTurn, kTurn, kTurn / 2}));
}

TEST_F(Messages, ARenewalIsConfirmedOnlyByItsAnswer) {
  subscribe(Topic::CHANNEL, "a");
  follower_.core.renew();
  Bytes answer;
  follower_.run(store_, &answer);
  follower_.core.on_result(Follower::Request::Kind::kUpdate, Error{ErrorCode::kUnknown, ""}, 0);
  EXPECT_EQ(follower_.core.last_confirmed(), 1U);
  follower_.run(store_);
  EXPECT_EQ(follower_.core.last_begun(), 2U);
  EXPECT_EQ(follower_.core.last_confirmed(), 2U);
}

TEST_F(Messages, EachWatchOfAFollowerResumesButNotFromBeforeItsBeginning) {
  subscribe(Topic::PREFIX, "a");
  const std::uint64_t before = follower_.core.position();
  write({"SET b unlogged"});
  subscribe(Topic::PREFIX, "b");
  const std::uint64_t position = follower_.core.position();
  write({"SET b 1"});
  EXPECT_EQ(resumed("gateway", "b", before), Lines{"LOST"});
  EXPECT_EQ(resumed("gateway", "b", position), Lines{"b=1"});
}

TEST_F(Messages, ASuspendedWatchResumesUntilTheLogHasPassedIt) {
  subscribe(Topic::PREFIX, "a");
  const auto handles = {subscribe(Topic::PREFIX, "b"), subscribe(Topic::PREFIX, "c")};
  const std::uint64_t position = follower_.core.position();
  for (const auto handle : handles) follower_.core.suspend(handle);
  follower_.run(store_);
  restart();
  write({"SET b 1"});
  EXPECT_EQ(resumed("gateway", "b", position), Lines{"b=1"});
  overflow_log("SET c 1");
  const std::uint64_t end = store_.signal(wire::Signal::kMessages);
  write({"SET c 2"});
  EXPECT_EQ(store_.signal(wire::Signal::kMessages), end);
}

TEST_F(Messages, AnAdoptionEndsWhatCanMatchKeyspaceNotifications) {
  const auto ended = {subscribe(Topic::CHANNEL, "__keyevent@0__:del"),
                      subscribe(Topic::PATTERN, "__key*@?__:a"), subscribe(Topic::PATTERN, "*")};
  const auto kept = {subscribe(Topic::CHANNEL, "a"), subscribe(Topic::PATTERN, "?1*"),
                     subscribe(Topic::PATTERN, "__keyspace@1__:*")};
  restart();
  adopt();
  for (const auto handle : ended) EXPECT_EQ(seen(handle), Lines{"LOST"});
  for (const auto handle : kept) EXPECT_EQ(seen(handle), Lines());
}

TEST_F(Messages, AtVersion8AnAdoptionEndsOnlyWatches) {
  begin_at_version_8();
  const auto events = subscribe(Topic::PATTERN, "*");
  const auto watch = subscribe(Topic::PREFIX, "a");
  adopt(Rules::first_with(Feature::kMessageLog));
  EXPECT_EQ(seen(events), Lines());
  EXPECT_EQ(seen(watch), Lines{"LOST"});
}

}  // namespace
}  // namespace steward::kv
