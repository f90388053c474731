// Writes that are ordered long after their clients have given up, and what must not stop writes.

#include <string>
#include <vector>

#include "service/testing/requests.h"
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
  const std::uint64_t before = world_->clients(1).client().windows().refusals();
  expect_live(20s, 30);
  EXPECT_EQ(world_->clients(1).client().windows().refusals(), before);
}

TEST_P(WriteWindows, AFewServersReportEachTick) {
  start();
  ASSERT_TRUE(world_->checker().time_ticks());
  const std::uint64_t before = world_->checker().clock_reports();
  world_->run_for(20s);
  EXPECT_GE(world_->checker().clock_reports() - before, 2 * 19U);
  EXPECT_LE(world_->checker().clock_reports() - before, 4 * 21U);
}

INSTANTIATE_TEST_SUITE_P(
    Architectures, WriteWindows,
    testing::Values(NamedCluster{"composed", test_cluster(3, 4)},
                    NamedCluster{"steward",
                                 test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward)},
                    NamedCluster{"trusted", test_cluster(3, 3, LocalProtocol::kTrusted)}),
    testing::PrintToStringParamName());

}  // namespace
}  // namespace steward::sim
