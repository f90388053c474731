// Sites that do not reach each other, or hardly: who goes on, who waits, and what is left of it.
#include <gtest/gtest.h>

#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class Partitions : public WorldCase {
 protected:
  std::vector<ServerId> servers_of(const std::set<SiteId>& sites) const {
    std::vector<ServerId> out;
    for (const auto& [id, machine] : world_->machines()) {
      if (sites.contains(id.site)) out.push_back(id);
    }
    return out;
  }
  std::size_t writes(SiteId site) { return world_->clients(site).update_latencies().size(); }
  std::size_t reads(SiteId site) { return world_->clients(site).read_latencies().size(); }

  void finish() {
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(120s)) << where_they_are();
    EXPECT_GT(world_->checker().digests_compared(), 0U);
  }
};

// The leader site and another one still reach each other, and are too few.
TEST_F(Partitions, AMinorityOfSitesWritesNothingAndIsReadFrom) {
  config_ = test_cluster(5, 1, LocalProtocol::kSingle);
  WorldOptions options;
  options.workload.users = 40;
  options.workload.think = 50ms;
  options.workload.read_percent = 98;  // who writes in vain reads no more
  world_ = *World::make(config_, options);
  world_->start_clients();
  world_->run_for(2s);
  const std::vector<ServerId> few = servers_of({0, 1});
  const std::vector<ServerId> most = servers_of({2, 3, 4});
  world_->inject(Block{few, most, true});
  world_->inject(Block{most, few, true});
  world_->run_for(200ms);  // what was decided before
  const std::size_t written = writes(0) + writes(1);
  const std::size_t read = reads(0);
  world_->run_for(3s);
  EXPECT_GT(reads(0), read + 200);
  world_->run_for(config_.timeouts.client_retry + 2 * wide_view_change(config_));
  const std::size_t elsewhere = writes(2);
  world_->run_for(5s);
  EXPECT_GT(writes(2), elsewhere + 20) << where_they_are();
  EXPECT_EQ(writes(0) + writes(1), written);
  world_->inject(Block{few, most, false});
  world_->inject(Block{most, few, false});
  expect_live(5s, 50);
  EXPECT_GT(writes(0), written);
  finish();
}

// Shorter and longer than it takes to replace it.
TEST_F(Partitions, ALeaderSiteThatComesAndGoes) {
  make(test_cluster(3, 4), 1, 20ms);
  world_->run_for(2s);
  const Duration patience = wide_view_change(config_);
  for (const Duration away : {Duration(300ms), patience / 4, patience, 2 * patience}) {
    world_->inject(CutSite{0, true});
    world_->run_for(away);
    world_->inject(CutSite{0, false});
    world_->run_for(away / 2);
  }
  expect_live(10s, 50);
  finish();
}

// A tenth and a hundredth of what the links carry, under a load that needs much more.
TEST_F(Partitions, LinksThatCarryNextToNothingHoldLittleAndRecover) {
  for (const std::uint32_t times : {10U, 100U}) {
    SCOPED_TRACE(times);
    make(test_cluster(3, 4), 20);
    world_->run_for(2s);
    for (const ServerId server : servers_of({0, 1, 2})) world_->inject(SlowLinks{server, times});
    const std::uint64_t before = updates();
    world_->run_for(16s);
    EXPECT_GT(updates(), before) << "slow is not dead";
    EXPECT_LE(world_->network().max_backlog_bytes(), 4U << 20);
    EXPECT_LE(world_->cluster().max_queued_events(), 1000U);
    for (const ServerId server : servers_of({0, 1, 2})) world_->inject(SlowLinks{server, 1});
    expect_live(5s, 300);
    finish();
  }
}

}  // namespace
}  // namespace steward::sim
