// Writes that are ordered long after their clients have given up, and what must not stop writes.

#include <string>
#include <vector>

#include "common/probe.h"
#include "service/testing/requests.h"
#include "sim/attacks/attacks.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class WriteWindows : public WorldCase, public testing::WithParamInterface<NamedCluster> {
 protected:
  using Outcome = std::optional<Result<Bytes>>;

  void start(std::uint32_t users = 0) {
    config_ = GetParam().config;
    WorldOptions options;
    options.workload = {.users = users, .think = 100ms, .has_windows = true};
    world_ = *World::make(config_, options);
    world_->start_clients();
    for (SiteId site = 0; site < config_.sites.size(); ++site) {
      world_->run_for(3s);
      ASSERT_TRUE(finish(set(site, "first " + std::to_string(site))).ok());
    }
  }

  std::shared_ptr<Outcome> set(SiteId site, const Bytes& value,
                               client::Window window = client::Window::kRenewed) {
    const auto outcome = std::make_shared<Outcome>();
    const Bytes payload = kv::request_of_words({{"SET", "access", value}}).SerializeAsString();
    world_->clients(site).request(
        {.payload = payload, .deadline = 600s, .window = window},
        [outcome](const client::Completion& end) { *outcome = end.result; });
    return outcome;
  }
  Result<Bytes> finish(const std::shared_ptr<Outcome>& outcome) {
    while (!*outcome) world_->run_for(10ms);
    return **outcome;
  }
  void expect_refusal(const std::shared_ptr<Outcome>& outcome) {
    const Result<Bytes> result = finish(outcome);
    ASSERT_FALSE(result.ok());
    EXPECT_EQ(result.error().code, ErrorCode::kOutsideWindow);
  }
};

TEST_P(WriteWindows, ACutHealsInAnOtherwiseIdleCluster) {
  start();
  world_->inject(CutSite{2, true});
  const auto abandoned = set(2, "abandoned", client::Window::kOnce);
  const auto awaited = set(2, "awaited");
  world_->run_for(20s);
  const std::uint64_t before = updates();
  world_->heal();
  expect_refusal(abandoned);
  EXPECT_TRUE(finish(awaited).ok());
  EXPECT_EQ(updates(), before + 1);
  EXPECT_EQ(world_->clients(2).client().windows().widened_margin_ms(), 0U);
}

// Agreed time stands still, so the write looks early, or late once the reports have passed it.
TEST_P(WriteWindows, AWriteFromTheMiddleOfAStallIsRefused) {
  start();
  for (const SiteId site : {0U, 1U}) world_->inject(CutSite{site, true});
  world_->run_for(15s);
  const auto abandoned = set(2, "abandoned", client::Window::kOnce);
  world_->run_for(15s);
  world_->heal();
  expect_refusal(abandoned);
  EXPECT_TRUE(finish(set(2, "later")).ok());
}

TEST_P(WriteWindows, NoWriteIsRefusedWithoutAFault) {
  start(2);
  const std::uint64_t before = world_->clients(1).client().refusals();
  expect_live(20s, 30);
  EXPECT_EQ(world_->clients(1).client().refusals(), before);
}

TEST_P(WriteWindows, AFewServersReportEachTick) {
  start();
  const std::uint64_t before = world_->checker().clock_reports();
  world_->run_for(20s);
  EXPECT_GE(world_->checker().clock_reports() - before, 2 * 19U);
  EXPECT_LE(world_->checker().clock_reports() - before, 4 * 21U);
}

// The queue needs about ten seconds on the links, of which the cluster file says nothing.
TEST_P(WriteWindows, ABurstOfLargeWritesIsOrderedOnlyOnce) {
  config_ = GetParam().config;
  config_.topology.wide = {};
  WorldOptions options;
  options.workload = {.users = 0, .other_requests = 100, .has_windows = true};
  options.throttles = true;
  world_ = *World::make(config_, options);
  world_->network().set_wide_links({25ms, 2'000'000, 0});
  world_->run_for(2s);
  for (SiteId site = 0; site < 3; ++site) ASSERT_TRUE(finish(set(site, "first")).ok());
  world_->run_for(2s);
  const auto refusals = [this] {
    return world_->clients(0).client().refusals() + world_->clients(1).client().refusals() +
           world_->clients(2).client().refusals();
  };
  for (SiteId site = 0; site < 3; ++site) ASSERT_TRUE(finish(set(site, "second")).ok());
  const std::uint64_t before = refusals();
  std::vector<std::shared_ptr<Outcome>> burst;
  for (std::uint32_t i = 0; i < 72; ++i) {
    burst.push_back(set(i % 3, std::to_string(i) + Bytes(50'000, 'x')));
  }
  for (const auto& outcome : burst) EXPECT_TRUE(finish(outcome).ok());
  EXPECT_EQ(refusals(), before);
}

INSTANTIATE_TEST_SUITE_P(
    Architectures, WriteWindows,
    testing::Values(NamedCluster{"composed", test_cluster(3, 4)},
                    NamedCluster{"steward",
                                 test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward)},
                    NamedCluster{"trusted", test_cluster(3, 3, LocalProtocol::kTrusted)}),
    testing::PrintToStringParamName());

using WrongClock = WorldCase;

TEST_F(WrongClock, AgreedTimeThatIsAYearAheadStopsNoWrites) {
  config_ = test_cluster(1, 1, LocalProtocol::kSingle);
  WorldOptions options;
  options.workload = {.users = 1, .think = 100ms, .read_percent = 0, .has_windows = true};
  options.clocks = {.year_ahead = ServerId{0, 0}, .corrected_at = 3s};
  world_ = *World::make(config_, options);
  world_->start_clients();
  world_->run_for(20s);
  ASSERT_GT(world_->checker().agreed_time(), WallClocks::kStart + WallClocks::kYear);
  const std::uint64_t written = updates();
  const std::uint64_t refused = world_->clients(0).client().refusals();
  world_->run_for(100s);
  EXPECT_GT(updates() - written, 800U);
  EXPECT_EQ(world_->clients(0).client().refusals(), refused);
}

// The roving users of these gateways judge all replies.
class MovingGateway : public WorldCase {
 protected:
  void start(const ClusterConfig& config) {
    config_ = config;
    WorldOptions options;
    options.workload = {.users = 0, .has_windows = true};
    options.patience_of_gateways = 3s;
    world_ = *World::make(config_, options);
    world_->start_clients();
    world_->run_for(3s);
  }
  // It returns whether the first site's gateway talks to that site within this time.
  bool gets_to(SiteId site, Duration time) {
    const SiteClients& gateway = *world_->client_pool().all_clients().at(config_.sites.size());
    const Duration end = world_->now() + time;
    while (gateway.watch().site() != site && world_->now() < end) world_->run_for(100ms);
    return gateway.watch().site() == site;
  }
};

TEST_F(MovingGateway, BelievesNoByzantineSiteThatItHasMovedTo) {
  start(test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft));
  world_->corruption().corrupt_site(1, deceive_clients(Deceit::kWrongResults));
  world_->inject(Crash{{0, 0}});
  ASSERT_TRUE(gets_to(1, 60s));
  world_->run_for(5s);
}

TEST_F(MovingGateway, DoesNotReturnToASiteThatAnswersButLags) {
  start(test_cluster(3, 4));
  for (const ServerIndex server : {2U, 3U}) world_->inject(Crash{{0, server}});
  ASSERT_TRUE(gets_to(1, 60s));
  (void)take_probe_counts();
  world_->run_for(8s);
  const auto returns = [] { return take_probe_counts()["gateway returns to its site"]; };
  EXPECT_EQ(returns(), 0U);
  ASSERT_TRUE(gets_to(1, 60s)) << "it may have restarted";
  world_->heal();
  EXPECT_TRUE(gets_to(0, 30s));
  EXPECT_EQ(returns(), 1U);
}

}  // namespace
}  // namespace steward::sim
