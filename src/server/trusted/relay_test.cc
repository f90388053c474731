#include "server/trusted/relay.h"

#include "server/trusted/testing/node_part_test.h"

namespace steward::trusted {
namespace {

class RelayTest : public NodePartTest {
 protected:
  // The relays are 0.0 and 1.2.
  static wire::Route route(ServerId asker, ServerId source) {
    wire::Route route;
    route.set_asker_site(asker.site);
    route.set_asker(asker.server);
    route.set_asker_relay(asker.site == 0 ? 0 : 2);
    route.set_source_site(source.site);
    route.set_source(source.server);
    route.set_source_relay(source.site == 0 ? 0 : 2);
    return route;
  }
  std::optional<ServerId> receiver(wire::Kind kind) {
    const auto sent = take_sent(kind);
    return sent.empty() ? std::nullopt : std::optional(sent.at(0).to.at(0));
  }
  // These two return who gets the message.
  std::optional<ServerId> ask(const wire::Route& route, std::size_t bytes = 0, bool wish = false) {
    wire::StateRequest request;
    *request.mutable_route() = route;
    request.set_ranges(Bytes(bytes, 'r'));
    request.set_wish(wish);
    relay_.pass(request);
    return receiver(wire::KIND_STATE_REQUEST);
  }
  std::optional<ServerId> answer(const wire::Route& route, std::size_t bytes = 0) {
    wire::StateAnswer answer;
    *answer.mutable_route() = route;
    answer.set_list(Bytes(bytes, 'l'));
    relay_.pass(answer);
    return receiver(wire::KIND_STATE);
  }
  // How many of so many requests from the other site get an answer of this size.
  std::size_t serve(const wire::Route& route, std::size_t requests, std::size_t bytes) {
    std::size_t passed = 0;
    for (std::size_t i = 0; i < requests; ++i) {
      if (ask(route) && answer(route, bytes)) ++passed;
    }
    return passed;
  }

  const wire::Route out_ = route({0, 3}, {1, 4});
  const wire::Route in_ = route({1, 4}, {0, 3});
  const std::size_t rate_ = epoch_.cluster.ordering.transfer_rate_bits_per_s / 8;
  Relay relay_{epoch_.cluster, box_};
};

TEST_F(RelayTest, PassesMessagesAlongTheirRoute) {
  EXPECT_EQ(ask(out_), (ServerId{1, 2}));
  EXPECT_EQ(answer(out_), (ServerId{0, 3}));
  EXPECT_EQ(ask(in_), (ServerId{0, 3}));
  EXPECT_EQ(answer(in_), (ServerId{1, 2}));
}

TEST_F(RelayTest, PassesOneAnswerForARequestAndNoneForAWish) {
  EXPECT_TRUE(ask(in_, 0, true));
  EXPECT_FALSE(answer(in_));
  EXPECT_TRUE(ask(in_));
  EXPECT_FALSE(answer(route({1, 4}, {0, 5})));
  EXPECT_TRUE(answer(in_));
  EXPECT_FALSE(answer(in_));
}

TEST_F(RelayTest, ASiteFetchesWhileACorrectServerOfItWishes) {
  for (const ServerIndex source : {3U, 4U}) ask(route({1, 4}, {0, source}), 0, true);
  EXPECT_FALSE(relay_.is_fetched_by(1));
  ask(route({1, 5}, {0, 3}), 0, true);
  EXPECT_TRUE(relay_.is_fetched_by(1));
  EXPECT_FALSE(relay_.is_fetched_by(2));
  box_.set_time(Relay::kWishLasts);
  EXPECT_FALSE(relay_.is_fetched_by(1));
}

TEST_F(RelayTest, ALateAnswerLeavesRoomForTheAnswerToTheRepeatedRequest) {
  for (int i = 0; i < 2 * Relay::kMostUnanswered; ++i) EXPECT_TRUE(ask(in_));
  for (int i = 0; i < Relay::kMostUnanswered; ++i) EXPECT_TRUE(answer(in_));
  EXPECT_FALSE(answer(in_));
}

TEST_F(RelayTest, TimeAndAnswersPayForTheRequestsOfEachExecutor) {
  constexpr std::size_t kQuarter = step::RelayAllowance::kRequestBytesInSecond / 4;
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(ask(out_, kQuarter));
  EXPECT_FALSE(ask(out_));
  EXPECT_FALSE(ask(out_, 0, true));
  EXPECT_TRUE(ask(route({0, 4}, {1, 4})));
  EXPECT_TRUE(answer(out_, kQuarter));
  EXPECT_TRUE(ask(out_, kQuarter));
  EXPECT_FALSE(ask(out_));
  EXPECT_EQ(take_timer(step::TimerClass::kRelay), Duration(1s));
  relay_.on_timer();
  EXPECT_TRUE(ask(out_));
}

TEST_F(RelayTest, AnExecutorCannotFillALinkWithAnswersToAFaultyAsker) {
  EXPECT_EQ(serve(in_, 20, rate_ / 4), 8U);
  EXPECT_EQ(serve(route({1, 5}, {0, 3}), 1, rate_ / 4), 0U);
  EXPECT_EQ(serve(route({1, 4}, {0, 4}), 1, rate_ / 4), 1U);
  EXPECT_EQ(serve(in_, 3, 0), 3U);
  EXPECT_EQ(take_timer(step::TimerClass::kRelay), Duration(1s));
}

TEST_F(RelayTest, ASourceThatKeepsToTheTransferRateLosesNoAnswer) {
  for (int second = 0; second < 5; ++second) {
    EXPECT_EQ(serve(in_, 5, rate_ / 4), 5U);
    relay_.on_timer();
  }
}

TEST_F(RelayTest, AnUnlimitedTransferRateLimitsNoAnswers) {
  ClusterConfig config = epoch_.cluster;
  config.ordering.transfer_rate_bits_per_s = 0;
  Relay relay(config, box_);
  wire::StateRequest request;
  wire::StateAnswer large;
  *request.mutable_route() = *large.mutable_route() = in_;
  large.set_list(Bytes(1 << 20, 'l'));
  relay.pass(request);
  relay.pass(large);
  EXPECT_TRUE(receiver(wire::KIND_STATE));
}

}  // namespace
}  // namespace steward::trusted
