#include "client/entry_pace.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "client/client.h"
#include "client/servers.h"

namespace steward::client {
namespace {

// Sessions that each send their next update as soon as the last is answered.
class EntryChoice : public testing::Test {
 protected:
  static constexpr SiteTrust kSite{4, {2, 3}};
  static constexpr Duration kUsual = 100ms;

  void begin(std::uint64_t sessions, const Trust& trust = Trust({kSite})) {
    servers_ = Servers(trust);
    for (ServerIndex one = 0; one < trust.servers(); ++one) servers_.connect(one);
    used_.assign(trust.servers(), 0);
    answers_.clear();
    now_ = Duration(0);
    was_slow_ = false;
    for (std::uint64_t session = 1; session <= sessions; ++session) send(session);
  }

  void send(std::uint64_t session) {
    const std::size_t bytes = bytes_(++updates_);
    const ServerIndex to = *servers_.begin_update(updates_, session, bytes);
    ++used_[to];
    answers_.emplace(now_ + latency_(to, bytes), std::pair(session, updates_));
  }

  // Returns the throughput, as a ratio to that with the usual latency.
  double run_for(Duration time) {
    std::ranges::fill(used_, 0);
    double answered = 0;
    for (const Duration end = now_ + time; answers_.begin()->first <= end; ++answered) {
      const auto answer = answers_.extract(answers_.begin());
      servers_.set_time(now_ = answer.key());
      servers_.end_update(answer.mapped().second, true);
      was_slow_ |= !slow().empty();
      send(answer.mapped().first);
    }
    return answered / static_cast<double>(answers_.size()) / static_cast<double>(time / kUsual);
  }

  ServerList slow() const {
    ServerList found;
    for (ServerIndex one = 0; one < used_.size(); ++one) {
      if (servers_.is_slow(one, now_)) found.push_back(one);
    }
    return found;
  }

  void delay(ServerIndex server, Duration by) {
    latency_ = [=](ServerIndex to, std::size_t) { return to == server ? kUsual + by : kUsual; };
  }

  std::function<Duration(ServerIndex, std::size_t)> latency_;
  std::function<std::size_t(std::uint64_t)> bytes_ = [](std::uint64_t) { return 200U; };
  Servers servers_{Trust({kSite})};
  std::multimap<Duration, std::pair<std::uint64_t, std::uint64_t>> answers_;
  std::vector<std::uint64_t> used_;
  std::uint64_t updates_ = 0;
  Duration now_{0};
  bool was_slow_ = false;
};

TEST_F(EntryChoice, LeavesASlowServerWithAnyNumberOfSessions) {
  for (const std::uint64_t sessions : {1U, 2U, 3U, 12U, 100U}) {
    for (const Duration by : {10ms, 15ms, 20ms, 30ms, 50ms, 100ms, 300ms, 1000ms, 1900ms}) {
      delay(1, by);
      begin(sessions);
      run_for(10s);
      EXPECT_GE(run_for(10s), 0.9) << sessions << " sessions, " << by.count();
      EXPECT_GE(run_for(100s), 0.92) << sessions << " sessions, " << by.count();
    }
  }
}

TEST_F(EntryChoice, LeavesASlowServerAndTheServerOfASlowReceiver) {
  latency_ = [](ServerIndex to, std::size_t) { return to % 2 == 1 ? 1s : kUsual; };
  begin(16);
  run_for(10s);
  EXPECT_EQ(slow(), (ServerList{1, 3}));
  run_for(2s);
  EXPECT_EQ(used_[0], used_[2]);
}

TEST_F(EntryChoice, LeavesASlowTrustedNode) {
  delay(3, 500ms);
  begin(1, Trust({SiteTrust{3, {2, 2}, 3}}));
  run_for(5s);
  EXPECT_EQ(slow(), ServerList{3});
  EXPECT_GE(run_for(10s), 0.99);
  EXPECT_EQ(used_[0] + used_[1] + used_[2], 0U);
}

bool is_delayed(std::uint64_t update, std::uint64_t period, bool in_bursts) {
  return in_bursts ? update / period % 2 == 1 : update % period == 0;
}

TEST_F(EntryChoice, RareOrLateDelaysGainLittle) {
  for (const std::uint64_t sessions : {1U, 12U}) {
    for (const std::uint64_t period : {2U, 10U, 50U, 200U}) {
      for (const bool in_bursts : {false, true}) {
        latency_ = [=, seen = std::uint64_t{0}](ServerIndex to, std::size_t) mutable {
          return to == 1 && is_delayed(++seen, period, in_bursts) ? 1900ms : kUsual;
        };
        begin(sessions);
        EXPECT_GE(run_for(300s), 0.92) << sessions << " sessions, period " << period;
      }
    }
  }
}

TEST_F(EntryChoice, ReturnsToAServerThatHasRecovered) {
  delay(1, 200ms);
  begin(4);
  run_for(5s);
  EXPECT_EQ(slow(), ServerList{1});
  delay(1, 0ms);
  run_for(20s);
  run_for(10s);
  EXPECT_EQ(used_, std::vector<std::uint64_t>(4, 100));
}

TEST_F(EntryChoice, AFastLeaderAttractsNothing) {
  delay(0, -50ms);
  for (const std::uint64_t sessions : {1U, 12U}) {
    begin(sessions);
    run_for(60s);
    EXPECT_FALSE(was_slow_);
  }
}

TEST_F(EntryChoice, OverloadIsNoServersFault) {
  latency_ = [this](ServerIndex, std::size_t) { return now_ / 10s % 2 == 1 ? 1500ms : kUsual; };
  for (const std::uint64_t sessions : {1U, 2U, 12U}) {
    begin(sessions);
    run_for(100s);
    EXPECT_FALSE(was_slow_) << sessions;
  }
}

TEST_F(EntryChoice, AStallOfTheClusterIsNoServersFault) {
  latency_ = [this](ServerIndex to, std::size_t) {
    return kUsual + 1ms * to + std::max<Duration>(1500ms - now_ % 7s, 0s);
  };
  begin(12);
  run_for(100s);
  EXPECT_FALSE(was_slow_);
}

TEST_F(EntryChoice, LargeUpdatesAreNoServersFault) {
  bytes_ = [](std::uint64_t update) { return update % 17 == 0 ? 1'000'000U : 200U; };
  latency_ = [](ServerIndex, std::size_t bytes) { return kUsual + Duration(bytes); };
  begin(1);
  run_for(100s);
  EXPECT_FALSE(was_slow_);
}

TEST_F(EntryChoice, AvoidsAtMostHalfOfItsSiteAndStaysThere) {
  latency_ = [this](ServerIndex to, std::size_t) { return to == now_ / 5s % 4 ? 1s : kUsual; };
  begin(16, Trust({kSite, kSite, kSite, kSite}, {2, 3}));
  for (int second = 0; second < 60; ++second) {
    run_for(1s);
    EXPECT_LE(slow().size(), 2U);
    EXPECT_EQ(std::count(used_.begin() + 4, used_.end(), 0U), 12);
  }
  EXPECT_TRUE(was_slow_);
}

TEST_F(EntryChoice, AFailedServerReturnsAfterDoublingPauses) {
  begin(0);
  for (const Duration pause : {64s, 128s, 256s}) {
    servers_.failed(1);
    servers_.failed(1);
    servers_.heard(1);
    servers_.set_time(now_ + pause - 1s);
    EXPECT_EQ(servers_.best(1), 2U);
    servers_.set_time(now_ += pause);
    EXPECT_EQ(servers_.best(1), 1U);
  }
}

TEST(EntryOfAClient, IsBlamedAlthoughItDisconnectsBeforeTheAnswer) {
  Client client({.client = "key", .trust = Trust({SiteTrust{4, {2, 3}}}), .origin = {}});
  Output out;
  for (ServerIndex one = 0; one < 4; ++one) client.connected(one, out);
  Duration now{0};
  for (std::uint64_t timestamp = 1; timestamp <= 5; ++timestamp) {
    client.submit("payload", timestamp, 60s, out);
    client.update_signed(out.to_sign.back().request, {}, out);
    if (out.sends.back().to == ServerList{1}) {
      client.set_time(now += 1800ms);
      client.disconnected(1, out);
      client.connected(1, out);
    }
    client.set_time(now += 100ms);
    wire::ClientMessage message;
    message.mutable_reply()->set_client("key");
    message.mutable_reply()->set_session(1);
    message.mutable_reply()->set_timestamp(timestamp);
    message.mutable_reply()->set_outcome(wire::OUTCOME_EXECUTED);
    for (const ServerIndex from : {0U, 2U}) client.received(from, message, out);
  }
  EXPECT_EQ(out.completions.size(), 5U);
  for (ServerIndex one = 0; one < 4; ++one) EXPECT_EQ(client.finds_slow(one, now), one == 1);
}

}  // namespace
}  // namespace steward::client
