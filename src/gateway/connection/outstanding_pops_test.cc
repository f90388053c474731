#include "gateway/connection/outstanding_pops.h"

#include <deque>

#include "service/commands/command_table.h"
#include "service/request/blocking.h"
#include "service/testing/guarded_store_case.h"

namespace steward::gateway {
namespace {

// Updates wait until the test has them executed, or fails them.
class LatePops : public kv::GuardedStoreTest, public connect::Backend {
 public:
  void submit(Bytes payload, bool /*packed*/, Callback done) override {
    updates_.emplace_back(std::move(payload), std::move(done));
  }
  void query(Bytes /*payload*/, bool /*packed*/, Sequence /*least*/, Callback /*done*/) override {}
  void await_signal(wire::SignalWait /*wait*/, Callback /*done*/) override {}
  bool is_wide() const override { return false; }
  std::vector<std::pair<std::string, std::string>> facts() const override { return {}; }

 protected:
  std::string call(const std::string& line) { return run("producer", line); }
  void pass(Duration time) { pops_->tick(now_ += time, 60s); }

  // Sends a pop, and lets its deadline pass.
  void abandon(const std::string& line) {
    const kv::Request request = kv::request_of_lines({line});
    const kv::CommandSpec& spec = *kv::find_command(request.commands(0).args(0));
    const auto count = [this](const Result<connect::Answer>& answer, const auto& popped) {
      EXPECT_FALSE(answer.ok() || popped);
      ++timeouts_;
    };
    submit(request.SerializeAsString(), false,
           pops_->add(OrderedPop{spec.type, kv::takes_upper_end(spec, request.commands(0))}, now_,
                      count));
    pass(60s);
  }
  std::pair<Bytes, Callback> take_next() {
    auto next = std::move(updates_.at(0));
    updates_.pop_front();
    return next;
  }
  void execute_next() {
    const auto [payload, done] = take_next();
    done(connect::Answer{1, store_.apply_from({"gateway", {}}, payload)});
  }
  void execute_all() {
    while (!updates_.empty()) execute_next();
  }
  // Afterwards, the return is the only update that waits.
  void take_for_nobody(const std::string& line) {
    abandon(line);
    execute_next();
    execute_next();  // This is the probe.
  }

  Sequence seen_ = 0;
  Duration now_{};
  int timeouts_ = 0;
  std::deque<std::pair<Bytes, Callback>> updates_;
  std::shared_ptr<OutstandingPops> pops_ = std::make_shared<OutstandingPops>(*this, seen_);
};

TEST_F(LatePops, EachFormIsUndone) {
  call("RPUSH l a b c d");
  call("ZADD z -inf a 0.1 b 1e300 c inf d");
  const auto contents = [this] {
    return send("producer", kv::request_of_lines({"LRANGE l 0 -1", "ZRANGE z 0 -1 WITHSCORES"}))
        .SerializeAsString();
  };
  const Bytes before = contents();
  for (const char* line :
       {"BLPOP none l 0", "BRPOP l 0", "BLMPOP 0 2 right l LEFT COUNT 3",
        "BLMPOP 0 1 l Right COUNT 3", "BZPOPMIN z 0", "BZPOPMAX z 0", "BZMPOP 0 1 z MAX COUNT 9"}) {
    take_for_nobody(line);
    EXPECT_NE(contents(), before) << line;
    execute_all();
    EXPECT_EQ(contents(), before) << line;
  }
  EXPECT_EQ(timeouts_, 7);
  EXPECT_EQ(pops_->returns().returned(), 14U);
  EXPECT_TRUE(pops_->is_idle());
}

TEST_F(LatePops, AReplyThatExceedsARequestGoesBackInOrder) {
  for (int i = 0; i < 1500; ++i)
    call("RPUSH l " + std::to_string(i) + Bytes(i % 250 == 0 ? 500'000 : 0, 'x'));
  const std::string before = call("LRANGE l 0 -1");
  take_for_nobody("BLMPOP 0 1 l LEFT COUNT 1499");
  EXPECT_EQ(call("LLEN l"), "1");
  execute_all();
  EXPECT_TRUE(call("LRANGE l 0 -1") == before);
}

TEST_F(LatePops, AMemberThatWasAddedAgainKeepsItsScore) {
  call("ZADD z 1 a 2 b");
  take_for_nobody("BZPOPMIN z 0");
  call("ZADD z 3 a");
  execute_all();
  EXPECT_EQ(call("ZRANGE z 0 -1"), "b a");
}

TEST_F(LatePops, AFullStoreTakesItsElementBack) {
  call("RPUSH l first second");
  take_for_nobody("BLPOP l 0");
  store_.set_memory_limit(store_.memory().used);
  EXPECT_EQ(call("LPUSH l first"), "OOM");
  execute_all();
  EXPECT_EQ(call("LRANGE l 0 -1"), "first second");
}

TEST_F(LatePops, ARefusedReturnIsRepeatedUntilItSucceeds) {
  call("RPUSH l a");
  take_for_nobody("BLPOP l 0");
  take_next().second(Error{ErrorCode::kUnavailable, "it was not sent"});
  call("SET l text");
  pass(1s);
  execute_all();
  call("DEL l");
  set_rule(true, "gateway", "~* +blpop");
  pass(1s);
  execute_all();
  EXPECT_EQ(pops_->returns().held(), 1U);
  set_rule(true, "gateway", "+lpush");
  for (int i = 0; i < 3; ++i) {
    pass(1s);
    execute_all();
  }
  EXPECT_EQ(call("LRANGE l 0 -1"), "a");
}

TEST_F(LatePops, AReturnWithAnUnknownOutcomeIsNotRepeated) {
  call("RPUSH l a");
  take_for_nobody("BLPOP l 0");
  take_next().second(Error{ErrorCode::kUnknown, "the session expired"});
  pass(1s);
  EXPECT_TRUE(updates_.empty());
  EXPECT_TRUE(pops_->is_idle());
  EXPECT_EQ(pops_->returns().lost(), 1U);
}

TEST_F(LatePops, APopWithAnUnknownOutcomeCountsAllThatItAskedFor) {
  pops_->add(OrderedPop{.most_elements = 7}, Duration(0),
             nullptr)(Error{ErrorCode::kUnknown, "the session expired"});
  EXPECT_EQ(pops_->returns().lost(), 7U);
}

TEST_F(LatePops, OnlyASilentClusterHoldsUpOtherPops) {
  abandon("BLPOP l 0");
  pass(3600s);
  EXPECT_FALSE(pops_->admits_more());
  EXPECT_EQ(updates_.size(), 2U);
  take_next();  // The pop is never answered.
  execute_all();
  EXPECT_TRUE(pops_->admits_more());
  EXPECT_EQ(timeouts_, 1);
}

}  // namespace
}  // namespace steward::gateway
