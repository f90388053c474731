// The fixture of the scenarios in which disks are lost or restored, and servers wait before they
// vote (docs/protocols/state-loss.md). No operator acts unless the scenario says so.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "returning_site.h"

namespace steward::sim {

inline ClusterConfig three_steward_sites() {
  return test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward);
}

class StateLossCase : public ReturningSiteCase {
 protected:
  using Disks = DiskFaults::Disks;
  using Numbers = std::vector<std::uint32_t>;
  using Servers = std::vector<ServerId>;

  void make(ClusterConfig config, WorldOptions options = {}) {
    config.ordering.checkpoint_interval = config.ordering.wide_checkpoint_interval = 16;
    config.ordering.wide_window = 4;
    options.workload.users = 1;
    options.workload.think = 250ms;
    world_ = *World::make(config, options);
    world_->reconfigurer();
    world_->start_clients();
  }
  // Afterwards every server has promises and a stable checkpoint to forget.
  void start(ClusterConfig config, WorldOptions options = {}) {
    make(std::move(config), std::move(options));
    ASSERT_TRUE(orders(20));
    ASSERT_TRUE(acknowledges(0));
  }

  Servers everybody() const {
    Servers all;
    for (const auto& [id, machine] : world_->machines()) all.push_back(id);
    return all;
  }
  testing::AssertionResult orders(Sequence batches) {
    const Sequence goal = world_->checker().agreed() + batches;
    return within(60s, [&] { return world_->checker().agreed() >= goal; });
  }
  testing::AssertionResult come_to_vote(const Servers& servers) {
    return within(60s, [&] { return vote(servers); });
  }
  // Whether the cluster orders nothing, and none of these servers votes, for several timeouts.
  testing::AssertionResult stays_stopped(const Servers& silent) {
    world_->run_for(1s);
    const Sequence agreed = world_->checker().agreed();
    const auto votes = [this](ServerId id) {
      return !world_->machine(id).is_executor() && vote({id});
    };
    const auto goes_on = [&] {
      return world_->checker().agreed() > agreed || std::ranges::any_of(silent, votes);
    };
    if (!within(3 * wide_view_change(world_->config()), goes_on))
      return testing::AssertionSuccess();
    return testing::AssertionFailure() << describe();
  }

  Numbers sites_awaited_by(ServerId id) {
    const wire::WaitStatus wait = status(id).wait();
    return {wait.sites().begin(), wait.sites().end()};
  }
  Numbers peers_awaited_by(ServerId id) {
    const wire::WaitStatus wait = status(id).wait();
    return {wait.servers().begin(), wait.servers().end()};
  }
  bool has_recovered(ServerId id) {
    return counted(id, "server.readmission: this server has forgotten what it promised") > 0;
  }
  // Whether these servers are in quarantine for this reason, and ask for an operator.
  testing::AssertionResult ask_for_readmission(const Servers& servers,
                                               wire::QuarantineReason reason) {
    const auto asks = [&](ServerId id) {
      const wire::Quarantine now = status(id).quarantine();
      return world_->machine(id).is_executor() ||
             (now.reason() == reason && now.needs_readmission());
    };
    return within(30s, [&] { return std::ranges::all_of(servers, asks); });
  }
  // Under the Steward protocol, such a site waits outside quarantine.
  testing::AssertionResult is_contradicted(SiteId site) {
    Servers correct = members_of(site);
    std::erase_if(correct, [this](ServerId id) { return world_->machine(id).is_corrupt(); });
    if (world_->config().wide != WideProtocol::kSteward) {
      return ask_for_readmission(correct, wire::QUARANTINE_CONTRADICTED);
    }
    const auto says_so = [this](ServerId id) {
      return status(id).site_silence() == wire::SITE_LEARNS;
    };
    return within(30s, [&] { return std::ranges::all_of(correct, says_so); });
  }

  // The operator repeats the statement to those that wait, until these servers vote.
  testing::AssertionResult vote_after(const DeclareGone& statement, const Servers& servers) {
    const auto declares = [&] {
      world_->inject(statement);
      return vote(servers);
    };
    return within(60s, declares, 250ms);
  }
  // Whether the site votes after one change.
  testing::AssertionResult readmits(SiteId site) {
    const std::uint32_t before = epoch();
    if (auto idle = within(60s, [this] { return world_->reconfigurer().is_idle(); }); !idle) {
      return idle;
    }
    world_->reconfigurer().readmit(site);
    return within(60s, [&] { return epoch() == before + 1 && vote(members_of(site)); });
  }

  // Site `lost` forgets writes that only site `knowing` also has. That site stops, and site 2,
  // which has missed the writes, is connected again.
  void lose_writes(SiteId lost, SiteId knowing, Disks disks) {
    world_->inject(CutSite{2, true});
    world_->run_for(500ms);
    world_->inject(BackUpSite{lost});
    ASSERT_TRUE(acknowledges(knowing));
    ASSERT_TRUE(orders(12));
    strike<Crash>(members_of(knowing));
    world_->disk_faults().lose_site(lost, disks);
    world_->inject(CutSite{2, false});
  }

  void expect_one_history() {
    world_->heal();
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(120s)) << describe();
  }
};

}  // namespace steward::sim
