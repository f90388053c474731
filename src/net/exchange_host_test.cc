#include <gtest/gtest.h>

#include "net/bodies/messages.h"
#include "net/test_cluster.h"
#include "wire/limits.h"

namespace steward::net {
namespace {

class ExchangeOverLinks : public testing::Test {
 protected:
  static constexpr ServerId kSender{0, 0};
  static constexpr ServerId kNeighbour{0, 1};
  static constexpr ServerId kRemote{1, 0};

  void start(ServerId id) {
    LinksOptions options = cluster_.options(id);
    options.call_interval = 20ms;
    servers_.try_emplace(id, options);
  }
  TestServer& at(ServerId id) { return servers_.at(id); }
  bool connect(ServerId one, ServerId other) {
    return eventually(
        [&] { return at(one).connected_with(other) && at(other).connected_with(one); });
  }
  bool start_both() {
    start(kSender);
    start(kRemote);
    return connect(kSender, kRemote);
  }
  bool crosses(ServerId from, ServerId to, const Bytes& frame) {
    const auto copies = [&] { return std::ranges::count(at(to).frames_from(from), frame); };
    const auto before = copies();
    at(from).send(to, frame);
    return eventually([&] { return copies() > before; });
  }
  bool queue_empties() {
    return eventually([&] { return at(kSender).peer(kRemote).queued_bytes == 0; });
  }
  bool start_slow_transfer() {
    cluster_.config.topology.shape = true;
    cluster_.config.topology.wide = {1ms, 8'000'000, 0};
    if (!start_both()) return false;
    at(kSender).send(kRemote, large_);
    return eventually([&] { return at(kRemote).peer(kSender).bytes_in > 30'000; });
  }

  const Bytes large_ = Bytes(500'000, 'x');
  TestCluster cluster_{{2, 1}};
  std::map<ServerId, TestServer> servers_;
};

TEST_F(ExchangeOverLinks, ARepeatedFrameCrossesOnceWhoeverSendsIt) {
  ASSERT_TRUE(start_both());
  start(kNeighbour);
  ASSERT_TRUE(connect(kNeighbour, kRemote));
  for (int copy = 0; copy < 3; ++copy) ASSERT_TRUE(crosses(kSender, kRemote, large_));
  ASSERT_TRUE(crosses(kNeighbour, kRemote, large_));
  EXPECT_LT(at(kRemote).peer(kSender).bytes_in + at(kRemote).peer(kNeighbour).bytes_in,
            large_.size() * 3 / 2);
  EXPECT_TRUE(queue_empties());
  EXPECT_TRUE(eventually(
      [&] { return at(kSender).peer(kRemote).flow.offered_bytes >= 2 * large_.size(); }));
}

TEST_F(ExchangeOverLinks, WhatHasPassedWithinASiteIsNotFetched) {
  ASSERT_TRUE(start_both());
  start(kNeighbour);
  ASSERT_TRUE(connect(kNeighbour, kRemote));
  ASSERT_TRUE(eventually([&] { return at(kSender).connected_with(kNeighbour); }));
  ASSERT_TRUE(crosses(kSender, kNeighbour, large_));
  for (const ServerId id : {kSender, kNeighbour}) {
    ASSERT_TRUE(crosses(kRemote, id, large_));
    EXPECT_LT(at(id).peer(kRemote).bytes_in, large_.size() / 2);
  }
}

TEST_F(ExchangeOverLinks, TheLargestFramePasses) {
  ASSERT_TRUE(start_both());
  EXPECT_TRUE(crosses(kSender, kRemote, Bytes(limits::kMaxFrameBytes, 'y')));
  EXPECT_TRUE(queue_empties());
}

TEST_F(ExchangeOverLinks, EitherEndMayRestartDuringATransfer) {
  for (const ServerId id : {kSender, kRemote}) {
    ASSERT_TRUE(start_slow_transfer());
    servers_.erase(id);
    const ServerId other = id == kSender ? kRemote : kSender;
    ASSERT_TRUE(eventually([&] { return !at(other).peer(id).connected; }));
    ASSERT_TRUE(start_both());
    EXPECT_TRUE(crosses(kSender, kRemote, large_));
    EXPECT_TRUE(queue_empties());
    servers_.clear();
  }
}

// An offer is good for one copy, so the sender has to repeat the frame.
TEST_F(ExchangeOverLinks, ABodyThatACutHasLostIsAskedForAgain) {
  ASSERT_TRUE(start_slow_transfer());
  ASSERT_TRUE(at(kSender).links().set_cut({1}, true).ok());
  ASSERT_TRUE(queue_empties());
  ASSERT_TRUE(at(kSender).links().set_cut({1}, false).ok());
  EXPECT_TRUE(crosses(kSender, kRemote, large_));
}

TEST_F(ExchangeOverLinks, GarbageIsDroppedAndCounted) {
  start(kSender);
  for (const ServerId id : {kNeighbour, kRemote}) {
    start(id);
    ASSERT_TRUE(eventually([&] { return at(id).connected_with(kSender); }));
    for (const std::size_t size : {3U, 5000U})
      at(id).send(kSender, bodies::kFrameTag + Bytes(size, '\xff'));
    ASSERT_TRUE(crosses(id, kSender, "sound"));
    EXPECT_EQ(at(kSender).frames_from(id).size(), 1U);
  }
  EXPECT_TRUE(eventually([&] { return at(kSender).peer(kRemote).flow.dropped_frames == 2; }));
}

// Only the answers meet the emulated delay, so they all stay in their queue.
TEST_F(ExchangeOverLinks, TinyAnswersBeyondTheLimitOfAQueueAreDropped) {
  constexpr std::uint64_t kLimit = 65'536;
  constexpr std::uint64_t kExcess = 1'000;
  start(kRemote);
  cluster_.config.topology.shape = true;
  cluster_.config.topology.wide = {3600s, 0, 0};
  start(kSender);
  ASSERT_TRUE(connect(kSender, kRemote));
  const Bytes mark = *bodies::encode(bodies::Type::kMark, std::uint64_t{1});
  for (std::uint64_t i = 0; i < kLimit + kExcess; ++i) at(kRemote).send(kSender, mark);
  ASSERT_TRUE(crosses(kRemote, kSender, "last"));
  // A word of the link itself may hold a place for a moment.
  const PeerStats stats = at(kSender).peer(kRemote);
  EXPECT_GE(stats.dropped_frames, kExcess);
  EXPECT_LT(stats.dropped_frames, 2 * kExcess);
}

TEST_F(ExchangeOverLinks, SmallFramesThatFillAnEmulatedLinkAreMeasured) {
  cluster_.config.topology.shape = true;
  cluster_.config.topology.wide = {30ms, 80'000, 0};
  ASSERT_TRUE(start_both());
  for (int i = 0; i < 1000; ++i) at(kSender).send(kRemote, Bytes(500, 's'));
  const auto load = [&] { return at(kSender).peer(kRemote).load.value_or(LinkLoad()); };
  ASSERT_TRUE(eventually([&] { return load().full_percent == 100; }));
  EXPECT_GT(load().round_trip, 60ms);
  EXPECT_GT(load().own_queue, 1s);
  EXPECT_FALSE(at(kSender).peer(kNeighbour).load);
}

}  // namespace
}  // namespace steward::net
