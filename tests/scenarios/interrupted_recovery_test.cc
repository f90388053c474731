// Servers restart in the middle of a recovery and of their site's state transfer, under each
// cluster version, and finish both from their stores. tests/releases has the stores that earlier
// programs have written.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "common/features.h"
#include "returning_site.h"

namespace steward::sim {
namespace {

class InterruptedRecovery : public ReturningSiteCase,
                            public testing::WithParamInterface<std::uint32_t> {
 protected:
  static constexpr SiteId kSite = 2;

  // The site is away for long, and one of its servers loses its disk.
  void begin_recovery() {
    ClusterConfig config = cluster_around(kSite);
    config.ordering.checkpoint_interval = 16;
    config.ordering.wide_checkpoint_interval = 8;
    config.ordering.wide_window = 4;
    WorldOptions options;
    options.rules = GetParam();
    options.workload.users = 1;
    options.workload.think = 400ms;
    world_ = *World::make(config, options);
    world_->start_clients();
    ASSERT_TRUE(acknowledges(kSite));
    world_->clients(0).submit(request_of({"SET", "large", Bytes(200'000, 'x')}),
                              [](const auto& /*result*/) {});
    strike<Crash>(members_of(kSite));
    ASSERT_TRUE(within(60s, [this] { return counted({0, 0}, "machine.link: pruned") > 0; }));
    strike<Restart>(members_of(kSite));
    world_->inject(Wipe{{kSite, 3}});
    world_->inject(Restart{{kSite, 3}});
    ASSERT_TRUE(within(
        10s,
        [this] {
          return counted({kSite, 3},
                         "server.readmission: this server has forgotten what it promised") > 0 &&
                 !vote({{kSite, 3}});
        },
        5ms));
    cut_power({{kSite, 3}});
  }
  testing::AssertionResult fetches() {
    const auto is_under_way = [this] {
      const wire::StatusReply now = status({kSite, 0});
      return now.transfer().pages() > 0 && now.sequence() < 16;
    };
    return within(60s, is_under_way, 5ms);
  }
  void expect_to_finish() {
    const Sequence goal = world_->checker().agreed();
    ASSERT_TRUE(within(60s, [&] {
      return vote(members_of(kSite)) && status({kSite, 0}).sequence() >= goal;
    }));
    expect_to_stand_in_for(1, kSite);
  }
};

std::string name_of_version(const testing::TestParamInfo<std::uint32_t>& version) {
  return "Version" + std::to_string(version.param);
}

INSTANTIATE_TEST_SUITE_P(Stores, InterruptedRecovery, testing::Range(0U, kNewestRules + 1),
                         name_of_version);

TEST_P(InterruptedRecovery, IsFinishedAfterPowerCuts) {
  ASSERT_NO_FATAL_FAILURE(begin_recovery());
  ASSERT_TRUE(fetches());
  cut_power(members_of(kSite));
  expect_to_finish();
}

class RaiseDuringRecovery : public InterruptedRecovery {};

INSTANTIATE_TEST_SUITE_P(Stores, RaiseDuringRecovery, testing::Values(0U, 2U, 6U, 7U),
                         name_of_version);

// The stores hold a transfer of the old version, and the site ends in a state of the newest.
TEST_P(RaiseDuringRecovery, DoesNotKeepItFromFinishing) {
  ASSERT_NO_FATAL_FAILURE(begin_recovery());
  ASSERT_TRUE(fetches());
  strike<Crash>(members_of(kSite));
  world_->inject(Upgrade{});
  ASSERT_TRUE(within(30s, [this] {
    world_->inject(DeclareGone{kSite});
    return world_->checker().rules().is(Rules::newest());
  }));
  strike<Restart>(members_of(kSite));
  expect_to_finish();
}

}  // namespace
}  // namespace steward::sim
