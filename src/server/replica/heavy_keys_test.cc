#include "server/replica/heavy_keys.h"

#include <gtest/gtest.h>

#include "protocol/site/testing/sites.h"
#include "server/replica/testing/verifier.h"
#include "wire/limits.h"

namespace steward::replica {
namespace {

// The light key has executed two updates in session kSession, each in a millisecond.
class HeavyKeysTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kSession = 10'000;

  HeavyKeysTest() {
    for (const std::uint64_t timestamp : {1U, 2U}) {
      ask(kSession, timestamp);
      execute(1ms, {light(timestamp)});
    }
  }

  Bytes light(std::uint64_t timestamp) const {
    return site::testing::signed_update(keys_, *keys_.client, kSession, timestamp, "x");
  }
  void ask(std::uint64_t session, std::uint64_t timestamp) {
    const verify::CheckedUpdate update{keys_.client->public_key(), session, timestamp, {}};
    heavy_keys_.before_step(FromClient{1, TestVerifier::pass(update)}, now_);
  }
  void execute(Duration after, const std::vector<Bytes>& updates) {
    step::Output output;
    output.executed.push_back({1, wire::make_batch(updates)});
    heavy_keys_.after_step(output, now_ += after);
  }
  // Executes the light update beside a heavy one. Is the heavy key throttled then?
  bool throttles(std::uint64_t timestamp, Duration after) {
    const auto& heavy = *keys_.other_client;
    execute(after, {site::testing::signed_update(keys_, heavy, 1, timestamp, Bytes(20'000, 'x')),
                    light(timestamp)});
    const auto change = heavy_keys_.take_change(now_);
    return change && change->clients == std::set{heavy.public_key()};
  }

  const ClusterConfig config_ =
      site::testing::cluster(1, 1, LocalProtocol::kSingle, WideProtocol::kPaxos);
  const site::testing::Keys keys_ = site::testing::make_keys(config_);
  HeavyKeys heavy_keys_{config_};
  Duration now_{0};
};

TEST_F(HeavyKeysTest, AHeavyKeyIsThrottledOnlyIfItSlowsALightOne) {
  ask(kSession, 3);
  EXPECT_FALSE(throttles(3, 2ms));
  ask(kSession, 4);
  ask(kSession, 5);  // Other servers have answered the previous update already.
  EXPECT_TRUE(throttles(4, 50ms));
}

TEST_F(HeavyKeysTest, ARepeatDoesNotHideTheNextUpdateOfItsSession) {
  ask(kSession, 2);
  ask(kSession, 3);
  EXPECT_TRUE(throttles(3, 50ms));
}

TEST_F(HeavyKeysTest, UpdatesThatAreNeverExecutedDoNotHideOtherSessions) {
  ask(kSession + 1, 7);
  for (std::uint64_t old = 1; old < 2 * limits::kMaxSessionsPerClient; ++old) {
    if (old == limits::kMaxSessionsPerClient) ask(kSession, 3);
    ask(old, 1);
  }
  EXPECT_TRUE(throttles(3, 50ms));
}

TEST_F(HeavyKeysTest, AnUpdateThatIsOrderedTwiceIsTimedOnce) {
  ask(kSession, 2);
  EXPECT_FALSE(throttles(2, 50ms));
}

TEST_F(HeavyKeysTest, AHeavyKeyIsLiableOnlyWhileALightOneIsActive) {
  const auto& key = *keys_.other_client;
  const Bytes heavy = site::testing::signed_update(keys_, key, 1, 1, Bytes(20'000, 'x'));
  const auto liable = [this] { return heavy_keys_.take_change(now_).value().liable; };
  execute(1ms, {heavy});
  EXPECT_EQ(liable(), std::set{key.public_key()});
  EXPECT_EQ(heavy_keys_.pauses(), 0U);
  execute(3s, {heavy});
  EXPECT_TRUE(liable().empty());
  execute(1s, {light(3)});
  EXPECT_EQ(liable(), std::set{key.public_key()});
  execute(4s, {light(4)});
  EXPECT_TRUE(liable().empty());
}

TEST_F(HeavyKeysTest, AKeyIsNotLiableForItsOwnLightUpdates) {
  execute(3s, {site::testing::signed_update(keys_, *keys_.client, 1, 1, Bytes(20'000, 'x'))});
  execute(1100ms, {light(3)});
  EXPECT_FALSE(heavy_keys_.take_change(now_).has_value());
}

}  // namespace
}  // namespace steward::replica
