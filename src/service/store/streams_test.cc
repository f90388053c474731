// What streams do beyond Redis, with which tests/redis/streams_test.cc compares the rest.

#include "service/request/reply.h"
#include "service/request/request_limits.h"
#include "service/testing/guarded_store_case.h"

namespace steward::kv {
namespace {

class StreamsInStore : public GuardedStoreTest {
 protected:
  Value reply_to(const std::string& line) {
    store_.begin_batch();
    return send("gateway", request_of_lines({line})).values(0);
  }
  std::string say(const std::string& line) { return in_brief(reply_to(line)); }
  int entries_in(const std::string& read) {
    const Value reply = reply_to(read);
    if (!reply.has_listed_map()) return 0;
    return reply.listed_map().values(0).array().values(1).array().values_size();
  }
  void append(int entries, const std::string& fields = "f v") {
    for (int i = 0; i < entries; ++i) ASSERT_FALSE(reply_to("XADD x 1-* " + fields).has_error());
  }
  void free_garbage() {
    while (store_.has_garbage()) store_.keys().nodes().free_garbage(1000);
  }
};

TEST_F(StreamsInStore, AnIdFollowsTheTimeOfItsRequestAndNeverGoesBack) {
  EXPECT_EQ(say("XADD x * f v"), "1000-0");
  EXPECT_EQ(say("XADD x * f v"), "1000-1");
  store_.advance_time({5000});
  EXPECT_EQ(say("XADD x * f v"), "5000-0");
  EXPECT_EQ(say("XADD x 9000-18446744073709551615 f v"), "9000-18446744073709551615");
  EXPECT_EQ(say("XADD x MAXLEN 0 * f v"), "9001-0");
  EXPECT_EQ(say("XADD x * f v"), "9001-1");
}

TEST_F(StreamsInStore, PendingEntriesOutlastARestartAndBecomeIdle) {
  append(2);
  say("XGROUP CREATE x g 0");
  EXPECT_EQ(entries_in("XREADGROUP GROUP g ann STREAMS x >"), 2);
  restart();
  store_.advance_time({1500});
  EXPECT_EQ(say("XPENDING x g - + 9"), "1-0 ann 500 1 1-1 ann 500 1");
  EXPECT_EQ(say("XCLAIM x g bob 501 1-0 JUSTID"), "");
  EXPECT_EQ(say("XCLAIM x g bob 500 1-0 JUSTID"), "1-0");
}

TEST_F(StreamsInStore, AConsumerWithoutACountGetsThroughAnyBacklog) {
  append(2500);
  append(20, "f " + Bytes(500'000, 'v'));
  say("XGROUP CREATE x g 0");
  EXPECT_EQ(say("XREAD STREAMS x 0"), "ERR");
  EXPECT_EQ(entries_in("XREAD BLOCK 0 STREAMS x 0"), 1000);
  int delivered = 0;
  while (const int more = entries_in("XREADGROUP GROUP g c STREAMS x >")) delivered += more;
  EXPECT_EQ(delivered, 2520);
  EXPECT_EQ(entries_in("XREADGROUP GROUP g c STREAMS x 0"), 1000);
  EXPECT_EQ(entries_in("XREADGROUP GROUP g c STREAMS x 1-2499"), 2);
  EXPECT_EQ(reply_to("XAUTOCLAIM x g d 0 1-2500").array().values(0).bulk(), "1-2502");
}

TEST_F(StreamsInStore, AConsumerGetsThroughLargeEntriesOfManyStreams) {
  std::string keys;
  std::string ids;
  for (int i = 0; i < 20; ++i) {
    const std::string key = " x" + std::to_string(i);
    say("XADD" + key + " * f " + Bytes(500'000, 'v'));
    say("XGROUP CREATE" + key + " g 0");
    keys += key;
    ids += " >";
  }
  const std::string read = "XREADGROUP GROUP g c STREAMS" + keys + ids;
  int streams = 0;
  for (int i = 0; i < 3; ++i) {
    streams += reply_to(read).listed_map().values_size();
  }
  EXPECT_EQ(streams, 20);
}

TEST_F(StreamsInStore, ALaterDeadlineWakesTheReaders) {
  append(1);
  say("PEXPIRE x 500");
  TestFollower follower;
  const Follower::Handle handle = follower.subscribe(Topic::KEY, "x");
  follower.run(store_);
  say("PERSIST x");
  follower.run(store_);
  EXPECT_EQ(follower.seen[handle], Lines{"x=stream"});
}

TEST_F(StreamsInStore, TrimmingAndDestroyingAreCheapAndReturnAllSpace) {
  say("XGROUP CREATE x g 0 MKSTREAM");
  say("XGROUP DESTROY x g");
  const std::uint64_t empty = store_.memory().used;
  append(20'000);
  say("XGROUP CREATE x g 0");
  while (entries_in("XREADGROUP GROUP g " + Bytes(200, 'c') + " COUNT 500 STREAMS x >") > 0) {
  }
  EXPECT_EQ(say("XGROUP DESTROY x g"), "1");
  EXPECT_EQ(say("XTRIM x MAXLEN ~ 0 LIMIT 5"), "5");
  EXPECT_EQ(say("XTRIM x MAXLEN ~ 0"), "19995");
  free_garbage();
  EXPECT_EQ(store_.memory().used, empty);
}

TEST_F(StreamsInStore, ConsumersDrainAFullStoreWithinTheReserve) {
  append(6000);
  say("XGROUP CREATE x g 0");
  const std::uint64_t limit = store_.memory().used;
  store_.set_memory_limit(limit);
  EXPECT_EQ(say("XADD x * f v"), "OOM");
  EXPECT_EQ(say("XGROUP CREATE x other 0"), "OOM");
  EXPECT_EQ(entries_in("XREADGROUP GROUP g c COUNT 9 STREAMS x >"), 9);
  while (entries_in("XREADGROUP GROUP g " + Bytes(1000, 'c') + " COUNT 50 STREAMS x >") > 0) {
  }
  EXPECT_EQ(say("XREADGROUP GROUP g " + Bytes(1000, 'c') + " COUNT 50 STREAMS x >"), "OOM");
  EXPECT_LE(store_.memory().used, limit + kReserveForWorkers);
  EXPECT_FALSE(reply_to("XAUTOCLAIM x g " + Bytes(1000, 'd') + " 0 0").has_error());
  EXPECT_EQ(say("XACK x g 1-0"), "1");
  EXPECT_EQ(say("XGROUP DESTROY x g"), "1");
}

TEST_F(StreamsInStore, EntriesAndNamesAreLimited) {
  const Bytes half(limits::kMaxValueBytes / 2, 'v');
  EXPECT_EQ(reply_to("XADD x * a " + half + " b " + half).error(), kValueTooLarge);
  const Bytes name(limits::kMaxKeyBytes + 1, 'n');
  EXPECT_EQ(say("XGROUP CREATE x " + name + " 0 MKSTREAM"), "ERR");
  EXPECT_EQ(say("EXISTS x"), "0");
  say("XGROUP CREATE x g 0 MKSTREAM");
  EXPECT_EQ(say("XREADGROUP GROUP g " + name + " STREAMS x 0"), "ERR");
}

TEST_F(StreamsInStore, AGroupCalledStreamsHidesNoKeyFromTheRules) {
  say("XGROUP CREATE secret streams 0 MKSTREAM");
  set_rule(true, "gateway", "resetkeys +@all ~own");
  EXPECT_EQ(say("XREADGROUP GROUP streams own STREAMS secret >"), "NOPERM");
  EXPECT_EQ(say("XREAD STREAMS own secret 0 0"), "NOPERM");
}

TEST_F(StreamsInStore, ARuleThatForbidsStreamsDoesNotReadEverything) {
  set_rule(true, "gateway", "+@all -@stream ~*");
  EXPECT_FALSE(store_.may_read_everything("gateway"));
}

}  // namespace
}  // namespace steward::kv
