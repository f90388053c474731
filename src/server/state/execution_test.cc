#include "server/state/execution.h"

#include <gtest/gtest.h>

#include "common/features.h"
#include "protocol/site/testing/sites.h"
#include "server/state/client_answers.h"
#include "server/state/page_set.h"
#include "server/state/testing/memory_store.h"
#include "wire/limits.h"
#include "wire/sessions.h"
#include "wire/write_window.h"

namespace steward::state {
namespace {

namespace test = site::testing;

class ExecutionTest : public ::testing::Test {
 protected:
  Bytes update(std::uint64_t session, std::uint64_t timestamp, const Bytes& payload) {
    return test::signed_update(keys_, *keys_.client, session, timestamp, payload);
  }
  void execute(const std::vector<Bytes>& updates) {
    execution_.execute(execution_.executed() + 1, wire::make_batch(updates));
  }

  const ClusterConfig config_ = test::cluster(1, 1, LocalProtocol::kSingle, WideProtocol::kPaxos);
  const test::Keys keys_ = test::make_keys(config_);
  PageSet pages_;
  Execution execution_{std::make_unique<testing::Notebook>(), pages_};
};

TEST_F(ExecutionTest, ExecutesAndAnswersEachUpdateOnce) {
  const Bytes first = update(1, 1, "x1");
  execute({first, first, update(1, 2, "x2")});
  EXPECT_EQ(execution_.service().read("", "x"), "x1x2");
  EXPECT_EQ(execution_.updates(), 2U);
  EXPECT_EQ(execution_.new_bytes().all, 2 * first.size());
  const auto replies = execution_.take_replies();
  ASSERT_EQ(replies.size(), 2U);
  EXPECT_EQ(replies[0].result(), "x1");
  EXPECT_EQ(replies[1].result(), "x1x2");
  EXPECT_EQ(replies[1].sequence(), 1U);
  execute({first, update(1, 2, "x2")});
  EXPECT_TRUE(execution_.take_replies().empty());
  EXPECT_EQ(execution_.service().read("", "x"), "x1x2");
  EXPECT_EQ(execution_.take_executed().size(), 2U);
  EXPECT_TRUE(execution_.take_executed().empty());
}

TEST_F(ExecutionTest, ARefusedWriteAndABarrierUseTheirTimestampsButNotTheService) {
  wire::Update write;
  write.set_client(keys_.client->public_key());
  write.set_session(1);
  write.set_payload("x1");
  const auto order = [&](std::uint64_t timestamp) {
    write.set_timestamp(timestamp);
    wire::SignedUpdate outer;
    outer.set_update(write.SerializeAsString());
    execute({outer.SerializeAsString()});
    return execution_.take_replies().at(0).result();
  };
  write.set_margin_ms(3000);
  write.set_stamp_ms(3001);
  EXPECT_FALSE(execution_.clock().ticks());
  EXPECT_EQ(order(1), wire::timed_result(0, std::nullopt));
  EXPECT_TRUE(execution_.clock().ticks());
  write.set_stamp_ms(3000);
  EXPECT_EQ(order(2), wire::timed_result(0, "x1"));
  write.set_is_barrier(true);
  EXPECT_EQ(order(3), "");
  EXPECT_EQ(execution_.service().read("", "x"), "x1");
}

// Agreed time stands still while the leader withholds the clock reports.
TEST_F(ExecutionTest, ALeaderCannotPutAnAbandonedWriteBehindAMuchLaterOne) {
  wire::Update write;
  write.set_client(keys_.client->public_key());
  write.set_timestamp(1);
  write.set_margin_ms(3000);
  for (const auto& [payload, stamp] : {std::pair{"a revoked", 6001U}, {"a allowed", 0U}}) {
    write.set_session(write.session() + 1);
    write.set_payload(payload);
    write.set_stamp_ms(stamp);
    wire::SignedUpdate outer;
    outer.set_update(write.SerializeAsString());
    execute({outer.SerializeAsString()});
  }
  EXPECT_EQ(execution_.take_replies().at(0).result(), wire::timed_result(0, std::nullopt));
  EXPECT_EQ(execution_.service().read("", "a"), "a allowed") << "the revocation is signed again";
}

TEST_F(ExecutionTest, AWriteWithoutRoomForItsResultWaitsAMinuteEvenIfAgreedTimeIsStuck) {
  wire::Update write;
  write.set_client(keys_.client->public_key());
  write.set_timestamp(1);
  write.set_payload(Bytes(6 << 20, 'x'));  // The result of each write is the whole page.
  write.set_margin_ms(100'000);
  const auto is_executed = [&](UnixMs stamp) {
    write.set_session(write.session() + 1);
    write.set_stamp_ms(stamp);
    wire::SignedUpdate outer;
    outer.set_update(write.SerializeAsString());
    execute({outer.SerializeAsString()});
    write.set_payload("x");
    return execution_.take_replies().at(0).result() != wire::timed_result(0, std::nullopt);
  };
  EXPECT_TRUE(is_executed(0) && is_executed(0) && is_executed(0));
  EXPECT_FALSE(is_executed(60'000));
  EXPECT_TRUE(is_executed(60'001));
}

TEST_F(ExecutionTest, AReplayMakesNoRepliesButKeepsTheResults) {
  execution_.make_replies(false);
  execute({update(1, 1, "x1")});
  EXPECT_TRUE(execution_.take_replies().empty());
  EXPECT_EQ(execution_.sessions().reply({keys_.client->public_key(), 1, 1}, {}).value().result(),
            "x1");
}

TEST_F(ExecutionTest, TakesTheStateOfAnotherSiteAndKeepsWhatIsOfItsOwn) {
  PageSet pages;
  Execution other(std::make_unique<testing::Notebook>(), pages);
  pages.apply({{1, "of the other"}}, 0);
  other.execute(1, wire::make_batch({update(1, 1, "x1")}));
  other.execute(2, wire::make_batch({update(1, 2, "y2")}));
  const crypto::Digest digest = other.checkpoint();
  const auto taken = other.pages().take_checkpoint();
  ASSERT_TRUE(taken && taken->first == 2);
  EXPECT_EQ(pages_root(taken->second), digest);

  pages_.apply({{1, "own"}}, 0);
  execute({update(1, 1, "x1")});
  execution_.pages().hold(2, taken->second);
  ASSERT_TRUE(execution_.pages().holds(2));
  execution_.install(2);
  EXPECT_FALSE(execution_.pages().holds(2));
  EXPECT_EQ(execution_.executed(), 2U);
  EXPECT_EQ(execution_.service().read("", "y"), "y2");
  EXPECT_EQ(execution_.digest(), digest);
  EXPECT_EQ(pages_.range(0, kExecutionPage), (std::map<PageKey, Bytes>{{1, "own"}}));
}

TEST_F(ExecutionTest, GapsAndGarbageAreNoOps) {
  execute({update(1, 2, "x"), "garbage", "\xff\xff"});
  EXPECT_EQ(execution_.updates(), 0U);
  EXPECT_EQ(execution_.executed(), 1U);
  EXPECT_TRUE(execution_.take_replies().empty());
}

TEST_F(ExecutionTest, AnUpdateOfAnExpiredSessionIsToldSo) {
  std::vector<Bytes> updates;
  for (std::uint64_t session = 2; session <= 4098; ++session) {
    updates.push_back(update(session, 1, "s"));
  }
  for (const Bytes& one : updates) execute({one});
  (void)execution_.take_replies();
  execute({update(1, 1, "old")});
  const auto replies = execution_.take_replies();
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].outcome(), wire::OUTCOME_SESSION_EXPIRED);
  EXPECT_EQ(replies[0].executed_by(), 0U);
  execute({update(replies[0].next_session(), 1, "new")});
  EXPECT_EQ(execution_.take_replies().at(0).outcome(), wire::OUTCOME_EXECUTED);
  EXPECT_EQ(execution_.service().read("", "o"), "");
}

// --- rules

class RaisedRules : public ExecutionTest {
 protected:
  RaisedRules() {
    auto directory = std::make_shared<crypto::KeyDirectory>(*keys_.directory);
    directory->rules = 0;
    directory->operators = {keys_.client->public_key()};
    directory_ = std::move(directory);
  }
  Bytes order(const crypto::Signer& signer, std::uint64_t timestamp,
              std::uint32_t rules = kNewestRules) {
    wire::Update update;
    update.set_client(signer.public_key());
    update.set_session(1);
    update.set_timestamp(timestamp);
    update.set_raise_rules(rules);
    wire::SignedUpdate outer;
    outer.set_update(update.SerializeAsString());
    outer.set_signature(signer.sign(wire::client_statement(keys_.domain, outer.update())));
    return outer.SerializeAsString();
  }

  std::shared_ptr<const crypto::KeyDirectory> directory_;
};

TEST_F(RaisedRules, ApplyFromAnOperatorsOrderOnAndStandInTheState) {
  PageSet pages;
  Execution execution(std::make_unique<testing::Notebook>(), pages, directory_);
  execution.execute(1, wire::make_batch({order(*keys_.other_client, 1)}));
  EXPECT_EQ(execution.rules().number(), 0U) << "of somebody who is no operator";
  execution.execute(2, wire::make_batch({order(*keys_.client, 1)}));
  EXPECT_EQ(execution.rules().number(), kNewestRules);
  EXPECT_EQ(execution.take_replies().back().result(), std::to_string(kNewestRules));
  execution.pages().flush();
  Execution other(std::make_unique<testing::Notebook>(), pages, directory_);
  EXPECT_EQ(other.rules().number(), 0U);
  ASSERT_TRUE(other.pages().load());
  EXPECT_EQ(other.rules().number(), kNewestRules);
  EXPECT_EQ(other.digest(), execution.digest());
}

// --- processes that share a key

class Origins : public RaisedRules {
 protected:
  std::vector<wire::Reply> run(const Bytes& origin, std::uint64_t session, std::uint64_t timestamp,
                               const Bytes& payload = "x", bool is_read = false) {
    wire::Update inner;
    inner.set_is_read(is_read);
    inner.set_origin(origin);
    wire::SignedUpdate outer;
    EXPECT_TRUE(outer.ParseFromString(update(session, timestamp, payload)));
    outer.mutable_update()->append(inner.SerializeAsString());
    return run(outer.SerializeAsString());
  }
  std::vector<wire::Reply> run(const Bytes& item) {
    own_.execute(own_.executed() + 1, wire::make_batch({item}));
    return own_.take_replies();
  }
  wire::Outcome told(const Bytes& origin, std::uint64_t session, std::uint64_t timestamp) {
    return own_.sessions()
        .reply({keys_.client->public_key(), session, timestamp}, origin)
        .value()
        .outcome();
  }

  const Bytes a_ = Bytes(wire::kOriginBytes, 'a');
  const Bytes b_ = Bytes(wire::kOriginBytes, 'b');
  PageSet own_pages_;
  Execution own_{std::make_unique<testing::Notebook>(), own_pages_, directory_};
};

TEST_F(Origins, OwnTheirSessionsFromRules3On) {
  EXPECT_EQ(run(a_, 5, 1).at(0).origin(), "");
  Execution plain(std::make_unique<testing::Notebook>(), pages_, directory_);
  plain.execute(1, wire::make_batch({update(5, 1, "x")}));
  EXPECT_EQ(own_.digest(), plain.digest()) << "as if there were none";
  run(order(*keys_.client, 1));
  EXPECT_EQ(run(a_, 5, 2).at(0).origin(), a_);
  EXPECT_TRUE(run(b_, 5, 3).empty());
  EXPECT_TRUE(run("", 5, 3).empty());
  EXPECT_EQ(own_.service().read("", "x"), "xx");
  EXPECT_EQ(told(b_, 5, 1), wire::OUTCOME_SESSION_TAKEN);
  EXPECT_EQ(told(a_, 5, 2), wire::OUTCOME_EXECUTED);
  EXPECT_EQ(run(Bytes(1000, 'o'), 6, 1).at(0).origin(), wire::owner_of(""));
  EXPECT_EQ(told(a_, 6, 1), wire::OUTCOME_SESSION_TAKEN);
}

TEST_F(Origins, AreToldAResultThatIsNotKeptUnderVersion9) {
  run(order(*keys_.client, 1, 9));
  const Bytes large(limits::kMaxResultBytes, 'x');
  for (const Bytes& origin : {a_, Bytes()}) run(origin, 10 + origin.size(), 1, "z");
  EXPECT_EQ(run(a_, 5, 1, large).at(0).result().size(), large.size());
  EXPECT_EQ(told(a_, 5, 1), wire::OUTCOME_RESULT_GONE);
  run("", 6, 1, Bytes(large.size(), 'y'));
  EXPECT_EQ(told("", 6, 1), wire::OUTCOME_RESULT_GONE) << "even without an origin";
}

TEST_F(Origins, LoseNoResultOfAWriteToReadsFromVersion10On) {
  std::uint64_t raises = 0;
  for (const auto& [version, of_write, of_read] :
       {std::tuple{9U, wire::OUTCOME_RESULT_GONE, wire::OUTCOME_EXECUTED},
        {10U, wire::OUTCOME_EXECUTED, wire::OUTCOME_RESULT_GONE}}) {
    run(order(*keys_.client, ++raises, version));
    const std::uint64_t write = raises * 100;
    // The service's result is all that it has been given with the same first byte.
    const auto payload = [write](std::size_t bytes, std::uint64_t page) {
      return Bytes(bytes, static_cast<char>(write + page));
    };
    run(a_, write, 1, payload(100 << 10, 0));
    const auto read = run(a_, write + 1, 1, payload(limits::kMaxResultBytes / 2, 1), true);
    run(a_, write + 2, 1, payload(limits::kMaxResultBytes / 2, 2), true);
    EXPECT_TRUE(read.at(0).is_read());
    EXPECT_GE(read.at(0).result().size(), limits::kMaxResultBytes / 2);
    EXPECT_EQ(told(a_, write, 1), of_write);
    EXPECT_EQ(told(a_, write + 2, 1), of_read);
  }
}

TEST_F(ExecutionTest, AReadThatHasWaitedRunsInATurnOfItsKey) {
  step::Outbox box({0, 0}, 1);
  ClientAnswers answers(execution_, box);
  wire::Query query;
  query.set_min_sequence(1);
  query.set_payload("x");
  for (const char* client : {"a", "a", "b"}) {
    query.set_client(client);
    answers.read(1, query);
  }
  answers.schedule_waiting();
  const step::Output& output = box.output();
  EXPECT_TRUE(output.timers.empty());
  execute({});
  answers.schedule_waiting();
  EXPECT_TRUE(output.to_clients.empty()) << "no key would pay for the time";
  query.Clear();
  query.set_id(wire::kProbeIds);
  for (const char* client : {"a", "c"}) {
    query.set_client(client);
    answers.read(2, query);
    answers.schedule_waiting();
  }
  ASSERT_EQ(output.to_clients.size(), 1U) << "a probe waits behind the reads of its own key only";
  Bytes readers;
  for (const step::TimerChange& change : output.timers) {
    readers += change.reader;
    answers.on_timer(change.timer - step::timer_id(step::TimerClass::kReads));
    EXPECT_EQ(output.to_clients.size(), 1 + readers.size());
  }
  EXPECT_EQ(readers, "aaba");
  EXPECT_EQ(output.to_clients.back().connection, 2U);
}

TEST_F(ExecutionTest, AKeyWithTooManyWaitingReadsLosesItsOwn) {
  step::Outbox box({0, 0}, 1);
  ClientAnswers answers(execution_, box);
  wire::Query query;
  query.set_min_sequence(1);
  query.set_payload("x");
  query.set_client("modest");
  answers.read(1, query);
  query.set_client("greedy");
  for (int i = 0; i < 5000; ++i) answers.read(2, query);
  execute({});
  answers.schedule_waiting();
  const auto& told = box.output().to_clients;
  for (const step::TimerChange& change : box.output().timers) {
    answers.on_timer(change.timer - step::timer_id(step::TimerClass::kReads));
  }
  ASSERT_EQ(told.size(), 4096U);
  EXPECT_EQ(told.back().connection, 1U);
}

TEST_F(ExecutionTest, TheCheckpointIsAFunctionOfTheHistoryAndPagesCarryIt) {
  PageSet pages;
  Execution other(std::make_unique<testing::Notebook>(), pages);
  for (std::uint64_t i = 1; i <= 20; ++i) {
    const auto batch =
        wire::make_batch({update(i % 3, (i + 2) / 3, Bytes(1, static_cast<char>(i)))});
    execution_.execute(i, batch);
    other.execute(i, batch);
    if (i % 4 == 0) execution_.pages().flush();  // how often makes no difference
    ASSERT_EQ(execution_.checkpoint(), other.checkpoint()) << i;
    if (i != 10) continue;
    Pages copy = pages_.pages();
    pages.replace(std::move(copy));
    ASSERT_TRUE(other.pages().load());
    EXPECT_EQ(other.executed(), 10U);
    EXPECT_EQ(other.updates(), execution_.updates());
  }
  execute({});
  EXPECT_NE(execution_.checkpoint(), other.checkpoint());  // an empty batch counts too
}

TEST_F(ExecutionTest, PagesOfOthersAreNotPartOfTheCheckpoint) {
  const crypto::Digest before = execution_.checkpoint();
  pages_.apply({{5, "of the logical machine"}}, 0);
  EXPECT_EQ(execution_.checkpoint(), before);
  PageSet empty;
  Execution other(std::make_unique<testing::Notebook>(), empty);
  EXPECT_FALSE(other.pages().load());
}

}  // namespace
}  // namespace steward::state
