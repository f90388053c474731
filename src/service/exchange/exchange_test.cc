#include "service/exchange/exchange.h"

#include <gtest/gtest.h>

#include <set>

#include "service/commands/command_table.h"
#include "service/testing/guarded_store_case.h"

namespace steward::kv {
namespace {

class ExchangeTest : public GuardedStoreTest {
 protected:
  using Progress = Exchange::Progress;
  using Style = Exchange::Style;

  void begin(Style style, const Lines& lines) {
    exchange_.emplace(style, clock_, reads_);
    const Request request = request_of_lines(lines);
    for (const Command& one : request.commands()) exchange_->add(check(one).spec(), one);
  }
  Exchange::Attempt next() { return exchange_->next({}, now_); }
  Progress take(const Bytes& result) { return exchange_->take(result, now_, response_).value(); }
  Progress step() { return take(store_.apply_from({"client", {}}, next().payload)); }
  Progress stop_with(Stop stop) {
    next();
    Response response;
    response.set_stop(stop);
    return take(response.SerializeAsString());
  }
  void spend_budget() {
    store_.begin_batch();
    run("client", "EVAL string.rep('x',10^9.1) 0");
  }
  std::string reply() const { return in_brief(response_.values().at(0)); }

  UnixMs now_ = 1000;
  SenderClock clock_{1};
  audit::Provenance reads_;
  std::optional<Exchange> exchange_;
  Response response_;
};

TEST_F(ExchangeTest, RequestsAndScriptsOfOneMillisecondChooseIndependently) {
  run("client", "EVAL for_i=1,100_do_redis.call('sadd','s',i)_end 0");
  std::set<std::string> chosen;
  for (int i = 0; i < 50; ++i) {
    begin(Style::kGateway, {"SRANDMEMBER s"});
    step();
    chosen.insert(reply());
  }
  EXPECT_GT(chosen.size(), 30U);
  chosen.clear();
  begin(Style::kLibrary, Lines(50, "EVAL return_redis.call('srandmember','s') 0"));
  ASSERT_EQ(step(), Progress::kDone);
  for (const Value& value : response_.values()) chosen.insert(value.bulk());
  EXPECT_GT(chosen.size(), 30U);
}

TEST_F(ExchangeTest, AnErrorOfABudgetSaysHowToRaiseIt) {
  begin(Style::kLibrary, {"EVAL while_true_do_end 0"});
  step();
  EXPECT_NE(response_.values(0).error().find("`steward budget FACTOR`"), Bytes::npos);
}

TEST_F(ExchangeTest, ASearchThatIsTooLongForAScriptNamesTheRemedyToo) {
  for (int i = 0; i < 1000; ++i)
    run("client", "SET " + Bytes(1000, 'a') + std::to_string(i) + " x");
  begin(Style::kGateway, {"EVAL return_redis.call('keys',ARGV[1]) 0 *" + Bytes(1000, 'a') + "b"});
  ASSERT_EQ(step(), Progress::kDone);
  EXPECT_TRUE(response_.values(0).error().starts_with(kSearchTooLong)) << reply();
  EXPECT_NE(response_.values(0).error().find("`steward budget FACTOR`"), Bytes::npos);
}

TEST_F(ExchangeTest, OnlyTheRestIsSentAgainWithMoreRoom) {
  const std::string value(5000, 'x');
  run("client", "SET long " + value);
  begin(Style::kGateway, {"INCR n", "GET long"});
  ASSERT_EQ(step(), Progress::kGoesOn);
  ASSERT_EQ(step(), Progress::kDone);
  EXPECT_EQ(reply(), value);
  EXPECT_EQ(run("client", "GET n"), "1");
  begin(Style::kLibrary, {"GET long"});
  ASSERT_EQ(stop_with(STOP_NEEDS_ROOM), Progress::kDone);
  EXPECT_EQ(reply(), "ERR");
}

TEST_F(ExchangeTest, AQueryGetsNoLongResultWithoutAReservation) {
  for (int i = 0; i < 100; ++i) run("client", "RPUSH list " + Bytes(30'000, 'x'));
  begin(Style::kGateway, {"LRANGE list 0 -1"});
  int attempts = 0;
  for (Progress progress = Progress::kGoesOn; progress == Progress::kGoesOn; ++attempts) {
    const Exchange::Attempt attempt = exchange_->next({.is_ordered = false}, now_);
    const Bytes result = store_.query_from("client", attempt.payload);
    EXPECT_LE(result.size(), std::max(attempt.load.reserved, Reservation::kShortQueryBytes));
    EXPECT_EQ(attempt.load.reserved == 0, attempts == 0);
    progress = take(result);
  }
  EXPECT_LE(attempts, 4);
  EXPECT_GT(response_.values(0).ByteSizeLong(), 3'000'000U);
}

TEST_F(ExchangeTest, AnAttemptWithoutRoomTeachesItToAskForFewValues) {
  run("client", "SET long " + Bytes(400'000, 'x'));
  begin(Style::kGateway, Lines(100, "GET long"));
  const Route query{.is_ordered = false};
  take(store_.query_from("client", exchange_->next(query, now_, 100).payload));
  EXPECT_EQ(response_.values_size(), 0);
  EXPECT_EQ(exchange_->next(query, now_, 100).load.values, 3U);
}

TEST_F(ExchangeTest, AScriptAndALongKeysOutlastASpentBudget) {
  for (const Style style : {Style::kGateway, Style::kLibrary}) {
    for (const std::string line : {"EVAL return_'a' 0", "KEYS *"}) {
      run("client", "SET a 1");
      begin(style, {line});
      ASSERT_TRUE(line != "KEYS *" || stop_with(STOP_NEEDS_SCAN) == Progress::kGoesOn);
      spend_budget();
      ASSERT_EQ(step(), Progress::kAwaitsBudget) << line;
      store_.begin_batch();
      ASSERT_EQ(step(), Progress::kDone);
      EXPECT_EQ(reply(), "a");
    }
  }
}

TEST_F(ExchangeTest, ItPausesForAgreedTimeAndThenGivesUp) {
  run("client", "SET a 1 PX 10");
  now_ += 20;
  begin(Style::kLibrary, {"INCR a"});
  ASSERT_EQ(step(), Progress::kAwaitsTime);
  EXPECT_GT(next().pause, 0ms);
  while (!exchange_->timing().has_given_up()) ASSERT_EQ(step(), Progress::kAwaitsTime);
}

TEST_F(ExchangeTest, ItWrapsTheRequestOnceAGraphHasStarted) {
  begin(Style::kLibrary, {"GET a"});
  ASSERT_EQ(stop_with(STOP_NEEDS_TRACKING), Progress::kGoesOn);
  audit::Request wrapper;
  ASSERT_TRUE(wrapper.ParseFromString(next().payload));
  EXPECT_EQ(wrapper.service(), exchange_->request().SerializeAsString());
}

TEST(CorrectAdvice, NamesNoCommandForAStateThatIsStillMoving) {
  Bytes error = "ERR in a script: " + Bytes(kStillMoving);
  correct_advice(error);
  EXPECT_EQ(error,
            "ERR in a script: ERR the state is still moving to disk, which the servers finish by "
            "themselves: try again");
  error = "ERR syntax: error";
  correct_advice(error);
  EXPECT_EQ(error, "ERR syntax: error");
}

}  // namespace
}  // namespace steward::kv
