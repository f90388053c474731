// Requests that heed their own time, in a store whose agreed time lags.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "service/store/kv_store.h"
#include "service/testing/new_store.h"
#include "service/testing/requests.h"

namespace steward::kv {
namespace {

class OwnTime : public testing::Test {
 protected:
  using Words = std::vector<Bytes>;
  static constexpr UnixMs kDeadline = 1'000'100;

  // The key "s" is overdue, and "live" is not.
  void SetUp() override { start(Rules::newest()); }
  void start(Rules rules) {
    store_ = new_store(rules);
    store_.apply_from({{}, {}, true}, allowing_all_scripts().SerializeAsString());
    clock_ = kDeadline - 100;
    send(request_of({{"set", "s", "5", "px", "100"}, {"set", "live", "5", "px", "900000"}}));
    clock_ = kDeadline;
  }

  Request request_of(const std::vector<Words>& commands, bool atomic = false) const {
    Request request = request_of_words(commands, clock_);
    request.set_heeds_own_time(true);
    request.set_atomic(atomic);
    return request;
  }
  Response send(const Request& request, BytesView client = "client") {
    return decoded_as<Response>(store_.apply_from({client, {}}, request.SerializeAsString()));
  }
  Value say(const Words& words) { return send(request_of({words})).values(0); }
  SavedState state() {
    saved_.save(store_);
    return saved_;
  }

  // Repeats a command as a gateway does, while agreed time catches up.
  Value say_patiently(const Words& words) {
    const Response response = send(request_of({words}));
    if (response.stop() != STOP_AWAITS_TIME) return response.values(0);
    store_.advance_time({response.awaited_ms() + 1});
    return say(words);
  }
  std::int64_t time_told(BytesView client, std::uint64_t sender, UnixMs clock) {
    clock_ = clock;
    Request request = request_of(
        {{"eval", "local t = redis.call('time') return t[1] * 1000 + t[2] / 1000", "0"}});
    request.set_sender(sender);
    return send(request, client).values(0).integer();
  }

  KvStore store_ = new_store();
  SavedState saved_;
  UnixMs clock_ = 0;
};

TEST_F(OwnTime, AReadAnswersAsIfTheKeyHadExpiredHoweverItTravels) {
  const std::vector<Words> reads = {
      {"get", "s"},  {"mget", "s", "live"}, {"getany", "s"}, {"exists", "s", "live"},
      {"ttl", "s"},  {"pttl", "s"},         {"type", "s"},   {"pexpiretime", "s"},
      {"keys", "*"}, {"scan", "0"},         {"strlen", "s"}, {"getrange", "s", "0", "9"}};
  KvStore later = store_;
  later.advance_time({kDeadline + 1});
  for (const bool atomic : {false, true}) {
    const Bytes payload = request_of(reads, atomic).SerializeAsString();
    const Bytes expected = later.query(payload);
    EXPECT_EQ(store_.query(payload), expected);
    EXPECT_EQ(store_.apply(payload), expected);
    EXPECT_EQ(store_.apply_read_only({}, payload), expected);
  }
  --clock_;
  EXPECT_EQ(say({"pttl", "s"}).integer(), 1);
}

TEST_F(OwnTime, HundredsOfScriptsCanWaitInOneBatch) {
  store_.begin_batch();
  Request request = request_of({{"eval", "return redis.call('get', 's')", "0"}});
  request.set_reserved_bytes(1000);
  for (int i = 0; i < 300; ++i) ASSERT_EQ(send(request).stop(), STOP_AWAITS_TIME) << i;
}

// If the command began, it would meet the overdue key, and the request would wait.
TEST_F(OwnTime, AScriptBeginsNoCommandThatItCannotPayFor) {
  const Bytes source =
      "local t = {} for i = 1, 6000 do t[i] = 'live' end "
      "for i = 1, 3.5e6 do end redis.call('del', 's', unpack(t))";
  const Response response = send(request_of({{"eval", source, "0"}}));
  ASSERT_EQ(response.stop(), STOP_NONE);
  EXPECT_TRUE(response.values(0).error().starts_with("ERR script exceeds its limit"));
}

TEST_F(OwnTime, AWriteThatDependsOnTheKeyStopsWithoutEffect) {
  const SavedState before = state();
  for (const Words& write : std::vector<Words>{{"set", "s", "x", "nx"},
                                               {"set", "s", "x", "xx"},
                                               {"set", "s", "x", "get"},
                                               {"set", "s", "x", "keepttl"},
                                               {"set", "s", "x", "ifeq", "5"},
                                               {"setnx", "s", "x"},
                                               {"msetnx", "a", "x", "s", "x"},
                                               {"incr", "s"},
                                               {"incrbyfloat", "s", "1"},
                                               {"append", "s", "x"},
                                               {"setrange", "s", "0", "x"},
                                               {"getset", "s", "x"},
                                               {"expire", "s", "3600"},
                                               {"persist", "s"},
                                               {"getex", "s", "persist"},
                                               {"del", "live", "s"},
                                               {"getdel", "s"},
                                               {"delifeq", "s", "5"},
                                               {"rename", "live", "s"},
                                               {"rename", "s", "a"},
                                               {"copy", "s", "a"},
                                               {"watch", "s"}}) {
    const Response response = send(request_of({write}));
    EXPECT_EQ(response.stop(), STOP_AWAITS_TIME) << write[0];
    EXPECT_EQ(response.awaited_ms(), kDeadline);
    EXPECT_EQ(response.values_size(), 0);
    EXPECT_TRUE(state() == before) << write[0];
  }
}

TEST_F(OwnTime, ABlindWriteNeedNotWait) {
  for (const Words& write : std::vector<Words>{{"set", "s", "x"},
                                               {"set", "s", "x", "px", "7"},
                                               {"psetex", "s", "7", "x"},
                                               {"mset", "s", "x"}}) {
    start(Rules::newest());
    EXPECT_EQ(say(write).simple(), "OK");
    EXPECT_EQ(say({"get", "s"}).bulk(), "x");
  }
}

TEST_F(OwnTime, ASessionIsNotRevivedAndItsPipelineEndsBeforeTheWrite) {
  const Response first =
      send(request_of({{"incr", "n"}, {"get", "s"}, {"expire", "s", "3600"}, {"incr", "n"}}));
  ASSERT_EQ(first.values_size(), 2);
  EXPECT_TRUE(first.values(1).has_null());
  EXPECT_EQ(say({"get", "n"}).bulk(), "1");
  EXPECT_EQ(say_patiently({"expire", "s", "3600"}).integer(), 0);
  EXPECT_EQ(say({"ttl", "s"}).integer(), -2);
}

TEST_F(OwnTime, ATransactionThatWritesIsUndone) {
  for (const Words& meeting : std::vector<Words>{
           {"get", "s"}, {"keys", "*"}, {"incr", "s"}, {"eval", "redis.call('get', 's')", "0"}}) {
    const Response response = send(request_of({{"incr", "n"}, meeting}, true));
    EXPECT_EQ(response.stop(), STOP_AWAITS_TIME) << meeting[0];
    EXPECT_TRUE(response.discarded() && response.values().empty());
    EXPECT_TRUE(say({"get", "n"}).has_null());
  }
  EXPECT_EQ(send(request_of({{"keys", "l*"}, {"incr", "n"}}, true)).values_size(), 2);
}

TEST_F(OwnTime, AScriptCannotHideTheStop) {
  for (const Bytes access : {"redis.pcall('get', 's')", "pcall(redis.call, 'incr', 's')",
                             "pcall(redis.pcall, 'scan', 0)"}) {
    const Response response =
        send(request_of({{"eval", "redis.call('incr', 'n') " + access + " return 1", "0"}}));
    EXPECT_EQ(response.stop(), STOP_AWAITS_TIME) << access;
    EXPECT_EQ(response.values_size(), 0);
    EXPECT_TRUE(say({"get", "n"}).has_null());
  }
  EXPECT_EQ(say({"eval", "return redis.call('incr', 'live')", "1", "s"}).integer(), 6);
}

TEST_F(OwnTime, AWatchedKeyThatHasBecomeOverdueIsAConflict) {
  --clock_;
  const Bytes watch = say({"watch", "s"}).bulk() + "s";
  ++clock_;
  Request taking = request_of({{"set", "s", "mine"}}, true);
  taking.add_watches(watch);
  EXPECT_TRUE(send(taking).conflict());
}

TEST_F(OwnTime, AClockThatIsFarAheadTakesNothingFromOthers) {
  clock_ = ~UnixMs{0};
  EXPECT_TRUE(say({"get", "live"}).has_null());
  EXPECT_EQ(send(request_of({{"set", "live", "mine", "nx"}})).stop(), STOP_AWAITS_TIME);
  store_.remove_expired();
  clock_ = kDeadline;
  EXPECT_EQ(say({"incr", "live"}).integer(), 6);
}

TEST_F(OwnTime, AReadOnlyClientIsRefusedAtOnceAndChangesNoState) {
  const SavedState before = state();
  Request request = request_of({{"get", "s"}, {"incr", "s"}, {"time"}}, true);
  request.set_sender(1);
  const auto response =
      decoded_as<Response>(store_.apply_read_only({}, request.SerializeAsString()));
  ASSERT_EQ(response.values_size(), 3);
  EXPECT_TRUE(response.values(0).has_null());
  EXPECT_TRUE(response.values(1).error().starts_with("NOPERM"));
  EXPECT_TRUE(state() == before);
}

TEST_F(OwnTime, AnOlderGatewayStillFindsTheKey) {
  Request request = request_of({{"pttl", "s"}, {"incr", "s"}});
  request.set_heeds_own_time(false);
  const Response response = send(request);
  EXPECT_EQ(response.values(0).integer(), 0);
  EXPECT_EQ(response.values(1).integer(), 6);
}

TEST_F(OwnTime, Version7IgnoresTheFields) {
  start(Rules::first_with(Feature::kExpiry));
  EXPECT_EQ(say({"incr", "s"}).integer(), 6);
  time_told("client", 1, 2000);
  const SavedState before = state();
  EXPECT_EQ(time_told("client", 1, 1000), 1000);
  EXPECT_TRUE(state() == before);
}

TEST_F(OwnTime, AScriptThatRestoresAPositiveTimeToLiveNeverLosesIt) {
  const Bytes source =
      "local left = redis.call('pttl', 's') if left == -2 then return -2 end "
      "redis.call('set', 's', 'new') if left > 0 then redis.call('pexpire', 's', left) end "
      "return redis.call('pttl', 's')";
  store_.advance_time({kDeadline});  // It may stand still at the deadline itself.
  clock_ = kDeadline - 50;
  EXPECT_EQ(say({"eval", source, "0"}).integer(), 1);
}

// In a busy store, agreed time always stands at the deadline of some key.
TEST_F(OwnTime, ARepeatedSearchSucceedsOnceAgreedTimeHasPassedItsTime) {
  for (int ms = 1; ms <= 100; ++ms) {
    say({"set", "session" + std::to_string(ms), "x", "px", std::to_string(ms)});
  }
  const Request script = request_of({{"eval", "return #redis.call('keys', 's*')", "0"}});
  const Request transaction = request_of({{"keys", "s*"}, {"incr", "n"}}, true);
  EXPECT_EQ(send(script).stop(), STOP_AWAITS_TIME);
  for (const UnixMs agreed : {kDeadline + 1, kDeadline + 50, kDeadline + 100}) {
    store_.advance_time({agreed});
    EXPECT_EQ(send(script).stop(), STOP_NONE);
    EXPECT_EQ(send(transaction).stop(), STOP_NONE);
  }
}

// Rate limiters begin a new window if the time to live is not positive.
TEST_F(OwnTime, ARateLimiterBeginsEachWindowOnce) {
  const Bytes source =
      "local hits = redis.call('incr', 'hits') "
      "if redis.call('pttl', 'hits') <= 0 then redis.call('pexpire', 'hits', 990) end return hits";
  for (int i = 0; i < 200; ++i, clock_ += 25) {
    ASSERT_EQ(say_patiently({"eval", source, "0"}).integer(), 1 + i % 40);
  }
}

TEST_F(OwnTime, TimeDoesNotGoBackForOneProcessAndIsNotRaisedByAnother) {
  EXPECT_EQ(time_told("client", 1, 2000), 2000);
  EXPECT_EQ(time_told("client", 3, 9'000'000), 9'000'000);
  EXPECT_EQ(time_told("other", 1, 9'000'000), 9'000'000);
  EXPECT_EQ(time_told("client", 1, 1000), 2000);
  const SavedState saved = state();
  store_ = new_store();
  ASSERT_TRUE(saved.load_into(store_));
  EXPECT_EQ(time_told("client", 1, 1500), 2000);
  EXPECT_EQ(time_told("client", 1, 2500), 2500);
}

TEST_F(OwnTime, TheHistoryNeedNotRewriteAPlainWriteThatNamesItsSender) {
  Request request = request_of({{"set", "a", "x"}});
  request.set_sender(1);
  const Bytes payload = request.SerializeAsString();
  EXPECT_FALSE(store_.accepted(ParsedRequest(payload), store_.apply(payload)));
}

}  // namespace
}  // namespace steward::kv
