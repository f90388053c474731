#include "net/bodies/body_exchange.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>

#include "common/split_mix.h"
#include "net/bodies/messages.h"
#include "net/bodies/test_frames.h"

namespace steward::bodies {
namespace {

constexpr ServerId kFirst{0, 0};
constexpr ServerId kSecond{0, 1};
constexpr ServerId kTarget{1, 0};
constexpr ServerId kNeighbour{1, 1};
constexpr std::size_t kBufferBytes = 4 << 20;
constexpr std::size_t kLarge = 100'000;  // It exceeds the first window.
constexpr Duration kLatency = 25ms;

bool is_of_type(BytesView frame, Type type) {
  return is_exchange_frame(frame) && frame[1] == static_cast<char>(type);
}

// Two servers share a link of 8 Mbit/s to two servers of another site.
class Bodies : public testing::Test {
 public:
  Bodies() {
    for (const ServerId id : {kFirst, kSecond, kTarget, kNeighbour}) restart(id);
  }

  void restart(ServerId id) {
    servers[id] = std::make_unique<BodyExchange>(id, Options{kBufferBytes, 0s});
  }

  void send(ServerId from, const FramePtr& frame, ServerId to = kTarget) {
    Output out;
    servers[from]->send(now, to, frame, out);
    perform(from, out);
  }

  void arrive(ServerId from, ServerId to, const Bytes& frame) {
    Output out;
    if (is_exchange_frame(frame)) {
      servers[to]->receive(now, from, frame, out);
    } else {
      delivered[from].push_back(frame);
      servers[to]->observe(now, from, frame, out);
    }
    perform(to, out);
  }

  void run_for(Duration time) {
    for (const Duration end = now + time; now < end; now += 5ms) {
      while (!events_.empty() && events_.begin()->first <= now) {
        events_.extract(events_.begin()).mapped()();
      }
      for (const auto& [id, server] : servers) {
        Output out;
        if (now % BodyExchange::kTick == 0s && server->needs_ticks()) server->tick(now, out);
        perform(id, out);
      }
    }
    for (const auto& [id, server] : servers) server->check_invariants();
  }

  Duration now = 100s;
  std::map<ServerId, std::unique_ptr<BodyExchange>> servers;
  std::map<ServerId, std::vector<Bytes>> delivered;  // by sender
  std::function<bool(ServerId from, BytesView frame)> loses;
  std::size_t link_bytes = 0;

 private:
  void perform(ServerId from, Output& out) {
    for (Output::Delivery& one : out.deliveries)
      delivered[one.from].push_back(std::move(one.frame));
    for (const Output::Send& one : out.sends) {
      if (loses && loses(from, *one.frame)) continue;
      if (one.to == from) {
        events_.emplace(now, [=, this] { arrive(from, {from.site, 1 - from.server}, *one.frame); });
        continue;
      }
      link_bytes += one.frame->size();
      Duration& free_at = free_at_[from.site];
      free_at = std::max(free_at, now) + 1us * std::ssize(*one.frame);
      events_.emplace(free_at + kLatency, [=, this] { arrive(from, one.to, *one.frame); });
    }
  }

  std::map<SiteId, Duration> free_at_;
  std::multimap<Duration, std::function<void()>> events_;
};

TEST_F(Bodies, FirstCopiesTravelUnaskedOnAQuickLink) {
  for (std::uint64_t i = 1; i <= 20; ++i) {
    send(kFirst, test_frame({test_update(i, std::min<std::size_t>(i * 30'000, kLarge))}));
    run_for(150ms);
    EXPECT_EQ(delivered[kFirst].size(), i);
  }
  EXPECT_EQ(servers[kFirst]->flow(now, kTarget).offered_bytes, 0U);
}

TEST_F(Bodies, ARepeatInAnotherMessageCostsOnlyItsName) {
  const Bytes update = test_update(1, 30'000);
  send(kFirst, test_frame({update}));
  run_for(1s);
  const FramePtr repeat = test_frame({test_update(2, 10), update, update}, wire::KIND_SITE_DATA);
  send(kFirst, repeat);
  run_for(1s);
  EXPECT_EQ(delivered[kFirst].back(), *repeat);
  EXPECT_LT(link_bytes, 31'000U);
}

TEST_F(Bodies, AnOfferedUpdateDoesNotCrossAgainWhenItReturnsToAnotherServerOfItsSite) {
  const Bytes update = test_update(1, kLarge);
  send(kFirst, test_frame({update}));
  run_for(1s);
  const FramePtr proposal = test_frame({update}, wire::KIND_SITE_DATA);
  send(kTarget, proposal, kSecond);
  run_for(1s);
  EXPECT_EQ(delivered[kTarget], std::vector{*proposal});
  EXPECT_LT(link_bytes, kLarge + 1000);
}

TEST_F(Bodies, ANewForwarderOffersWhatHasWaited) {
  const FramePtr frame = test_frame({test_update(1, 30'000)});
  arrive(kFirst, kSecond, *frame);
  send(kFirst, frame);
  run_for(1s);
  send(kSecond, frame);
  run_for(1s);
  EXPECT_EQ(delivered[kSecond], std::vector{*frame});
  EXPECT_LT(link_bytes, 31'000U);
}

TEST_F(Bodies, ALongQueueCrossesOnceWhoeverRepeatsIt) {
  for (int round = 0; round < 12; ++round) {
    for (std::uint64_t i = 1; i <= 36; ++i) {
      send(round % 2 == 0 ? kFirst : kSecond, test_frame({test_update(i, kLarge)}));
    }
    run_for(500ms);
  }
  EXPECT_FALSE(servers[kTarget]->needs_ticks());
  EXPECT_GE(delivered[kSecond].size(), 36U);
  EXPECT_LT(link_bytes, 40 * kLarge);
}

TEST_F(Bodies, TheServersOfASiteFetchEachBodyOnce) {
  std::vector<Bytes> updates;
  for (std::uint64_t i = 1; i <= 30; ++i) updates.push_back(test_update(i, kLarge));
  send(kFirst, test_frame(updates));
  run_for(20ms);
  send(kSecond, test_frame(updates), kNeighbour);
  run_for(4s);
  EXPECT_EQ(delivered[kFirst].size() + delivered[kSecond].size(), 2U);
  EXPECT_LT(link_bytes, 33 * kLarge);
}

TEST_F(Bodies, AFalseClaimIsWaitedForOnce) {
  for (std::uint64_t i = 1; i <= 2; ++i) {
    const Bytes update = test_update(i, i * 5 * kLarge);
    arrive(kNeighbour, kTarget, *encode(Type::kRequest, std::vector{name_of(update)}));
    send(kFirst, test_frame({update}));
    run_for(i == 1 ? 1700ms : 1100ms);
    EXPECT_EQ(delivered[kFirst].size(), i);
  }
}

TEST_F(Bodies, AClaimThatIsServedAtOnceDiscreditsNoSender) {
  const Bytes claimed = test_update(1, kLarge);
  send(kFirst, test_frame({claimed}));
  run_for(50ms);
  arrive(kNeighbour, kTarget, *encode(Type::kRequest, std::vector{name_of(claimed)}));
  arrive(kNeighbour, kTarget, *encode(Type::kBody, BytesView(claimed)));
  run_for(2s);

  constexpr std::size_t kBytes = 900'000;
  link_bytes = 0;
  const FramePtr frame = test_frame({test_update(2, kBytes)});
  send(kFirst, frame);
  run_for(10ms);
  send(kSecond, frame);
  run_for(2500ms);
  EXPECT_EQ(delivered[kSecond], std::vector{*frame});
  EXPECT_LT(link_bytes, kBytes * 3 / 2);
}

TEST_F(Bodies, ABodyFromTheOwnSiteCompletesAFrame) {
  loses = [](ServerId from, BytesView) { return from == kTarget; };
  const FramePtr frame = test_frame({test_update(1, kLarge)});
  send(kFirst, frame);
  run_for(1s);
  arrive(kNeighbour, kTarget, *test_frame({test_update(1, kLarge)}, wire::KIND_AGREEMENT));
  EXPECT_EQ(delivered[kFirst], std::vector{*frame});
}

TEST_F(Bodies, APeerThatWithholdsIsWaitedForOnce) {
  loses = [](ServerId from, BytesView frame) {
    return from == kSecond && !is_of_type(frame, Type::kOffer);
  };
  const Bytes update = test_update(1, 5000);
  arrive(kSecond, kTarget, *encode_offer(update, {update}, {name_of(update)}));
  send(kFirst, test_frame({update, test_update(2, kLarge)}));
  run_for(1200ms);
  EXPECT_EQ(delivered[kFirst].size(), 1U);

  const FramePtr frame = test_frame({test_update(3, 10 * kLarge)});
  send(kSecond, frame);
  send(kFirst, frame);
  run_for(1100ms);
  EXPECT_EQ(delivered[kFirst].size(), 2U);
}

TEST_F(Bodies, APeerThatServesJustInTimeCannotKeepAnotherUnmeasured) {
  loses = [](ServerId from, BytesView) { return from == kSecond; };
  std::size_t late = 0;
  for (std::uint64_t i = 1; i <= 10; ++i) {
    const Bytes update = test_update(i, kLarge);
    arrive(kSecond, kTarget, *encode_offer(update, {update}, {name_of(update)}));
    send(kFirst, test_frame({update}));
    run_for(800ms);
    late += i - delivered[kFirst].size();
    arrive(kSecond, kTarget, *encode(Type::kBody, update));
  }
  EXPECT_EQ(late, 1U);
}

TEST_F(Bodies, AnOfferIsGoodForOneCopyToOnePeer) {
  const Bytes update = test_update(1, kLarge);
  send(kFirst, test_frame({update}));
  const FramePtr request = encode(Type::kRequest, std::vector(3, name_of(update)));
  for (int round = 0; round < 5; ++round) {
    arrive(kTarget, kFirst, *request);
    arrive(kNeighbour, kFirst, *request);
    run_for(1s);
  }
  EXPECT_EQ(link_bytes / kLarge, 1U);
}

TEST_F(Bodies, ALostRequestIsRepeated) {
  loses = [](ServerId from, BytesView) { return from == kTarget; };
  send(kFirst, test_frame({test_update(1, kLarge)}));
  run_for(5s);
  loses = nullptr;
  run_for(1s);
  EXPECT_EQ(delivered[kFirst].size(), 1U);
}

TEST_F(Bodies, TheRepeatOfALostFrameNeedsNoTimeout) {
  const FramePtr frame = test_frame({test_update(1, 3000)});
  loses = [](ServerId, BytesView) { return true; };
  send(kFirst, frame);
  loses = nullptr;
  send(kFirst, frame);
  run_for(4 * kLatency);
  EXPECT_EQ(delivered[kFirst], std::vector{*frame});
}

TEST_F(Bodies, TheOffersOfARestartedOrDeadSenderEnd) {
  send(kFirst, test_frame({test_update(1, kLarge)}));
  send(kSecond, test_frame({test_update(2, kLarge)}));
  restart(kFirst);
  loses = [](ServerId from, BytesView) { return from == kSecond; };
  run_for(200ms);
  EXPECT_EQ(servers[kTarget]->flow(now, kFirst).dropped_frames, 1U);
  run_for(45s);
  EXPECT_EQ(servers[kTarget]->flow(now, kSecond).dropped_frames, 1U);
  EXPECT_FALSE(servers[kTarget]->needs_ticks());
}

TEST_F(Bodies, AFloodOfOffersFillsOnlyItsSendersRoom) {
  const BytesView literal = "x";
  for (std::uint32_t i = 0; i < 10'000; ++i) {
    arrive(kSecond, kTarget, *encode_offer(literal, {literal}, {{3000 + i, {}}}));
  }
  const PeerFlow flow = servers[kTarget]->flow(now, kSecond);
  EXPECT_LE(flow.awaited_bytes, kBufferBytes);
  EXPECT_GT(flow.dropped_frames, 8000U);
  send(kFirst, test_frame({test_update(1, kLarge)}));
  run_for(200ms);
  EXPECT_EQ(delivered[kFirst].size(), 1U);
}

TEST_F(Bodies, ShortOffersBuyOnlySoManyLargeFrames) {
  const Bytes update = test_update(1, 1'000'000);
  arrive(kFirst, kTarget, update);
  const FramePtr offer = encode_offer(update, {update}, {name_of(update)});
  for (int i = 0; i < 100; ++i) arrive(kSecond, kTarget, *offer);
  EXPECT_EQ(delivered[kSecond].size(), 8U);
}

TEST_F(Bodies, RepeatsGetThroughLossesAndRestarts) {
  std::uint64_t state = 1;
  loses = [&state](ServerId, BytesView) { return split_mix(state) % 4 == 0; };
  for (std::uint64_t i = 1; i <= 100; ++i) {
    const FramePtr frame = test_frame({test_update(i, 40'000), test_update(i + 1, 40'000)});
    const ServerId from = i % 3 == 0 ? kFirst : kSecond;
    for (int tries = 0; std::ranges::count(delivered[from], *frame) == 0; ++tries) {
      ASSERT_LT(tries, 30) << i;
      send(from, frame);
      run_for(60ms);
      if (split_mix(state) % 10 == 0) restart(i % 2 == 0 ? from : kTarget);
      run_for(1s);
    }
  }
}

TEST_F(Bodies, MalformedFramesAreCounted) {
  const BytesView literal = "x";
  const Name half{limits::kMaxFrameBytes / 2 + 1, {}};
  const std::vector<Bytes> frames = {
      Bytes(1, kFrameTag),
      Bytes{kFrameTag, 99},
      *encode(Type::kMark, "short"),
      *encode(Type::kBody, "short"),
      *encode(Type::kRequest, "short"),
      *encode(Type::kOffer, "short"),
      *encode_offer(literal, {}, {}),
      *encode_offer(literal, {literal}, {{1, {}}}),
      *encode_offer(literal, {literal.substr(0, 0), literal}, {half, half})};
  for (const Bytes& frame : frames) arrive(kFirst, kTarget, frame);
  EXPECT_EQ(servers[kTarget]->flow(now, kFirst).dropped_frames, frames.size());
  EXPECT_EQ(link_bytes, 0U);
}

}  // namespace
}  // namespace steward::bodies
