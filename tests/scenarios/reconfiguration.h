// What the scenarios about changes of the configuration share. In every run the checker also holds
// the cluster to one history, in which each update counts once.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/probe.h"
#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {

using Edit = Reconfigurer::Edit;

inline Edit replacing(ServerId server) {
  return [server](epochs::Draft& draft, const Reconfigurer::NewKey& new_key) {
    draft.replace_server(server, new_key(), {});
  };
}

inline Edit adding_client(const std::string& name) {
  return [name](epochs::Draft& draft, const Reconfigurer::NewKey& new_key) {
    draft.add_client(name, new_key(), wire::ROLE_CLIENT);
  };
}

class Reconfiguration : public ::testing::Test {
 protected:
  void make(ClusterConfig config, WorldOptions options = {}) {
    config.ordering.checkpoint_interval = 16;
    config.ordering.local_window = 8;
    config.ordering.wide_checkpoint_interval = 16;
    options.workload.users = 2;
    options.workload.think = 100ms;
    world_ = *World::make(config, options);
    (void)take_probe_counts();
  }
  void start() {
    world_->reconfigurer();
    world_->start_clients();
    world_->run_for(1s);
  }

  std::uint32_t epoch() const { return world_->chain().current().number; }
  bool within(Duration bound, const std::function<bool()>& condition, Duration step = 20ms) {
    const Duration end = world_->now() + bound;
    while (!condition() && world_->now() < end) world_->run_for(step);
    return condition();
  }
  bool changes(Edit edit) {
    const std::uint32_t before = epoch();
    world_->reconfigurer().change(std::move(edit));
    return within(60s, [this] { return world_->reconfigurer().is_idle(); }) && epoch() > before;
  }
  bool serves(SiteId site) {
    const auto& answers = world_->clients(site).update_latencies();
    const std::size_t before = answers.size();
    return within(60s, [&] { return answers.size() >= before + 5; });
  }
  // Runs until some server has executed the final batch.
  bool ends() {
    return within(
        30s, [this] { return reached("epoch ends"); }, 1ms);
  }
  bool reached(const std::string& probe) {
    for (const auto& [name, count] : take_probe_counts()) probes_[name] += count;
    return probes_.at(probe) > 0;
  }
  template <class Fault>
  void strike(SiteId site) {
    for (const ServerId id : world_->cluster().servers_of(site)) world_->inject(Fault{id});
  }
  void TearDown() override {
    world_->heal();
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(120s));
  }

  std::unique_ptr<World> world_;
  ProbeCounts probes_;
};

}  // namespace steward::sim
