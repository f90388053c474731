// What the scenarios of sites with trusted nodes share. Members 0 to 2 of a site are its trusted
// nodes, and 3 to 5 its executors.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "sim/run.h"
#include "sim/testing/world_case.h"

namespace steward::sim {

class TrustedCase : public WorldCase {
 protected:
  static constexpr Sequence kWideInterval = 16;

  static ClusterConfig trusted(std::size_t sites, WideProtocol wide = WideProtocol::kPaxos) {
    ClusterConfig config = test_cluster(sites, 3, LocalProtocol::kTrusted, wide);
    config.ordering.wide_checkpoint_interval = kWideInterval;
    return config;
  }

  void make_with(ClusterConfig config, const WorldOptions& options) {
    config_ = std::move(config);
    world_ = *World::make(config_, options);
    world_->start_clients();
  }

  bool wait(Duration bound, const std::function<bool()>& holds, Duration step = 20ms) {
    for (const Duration end = world_->now() + bound; !holds(); world_->run_for(step)) {
      if (world_->now() >= end) return false;
    }
    return true;
  }

  Sequence agreed() const { return world_->checker().agreed(); }
  void order_more(Sequence batches) {
    const Sequence goal = agreed() + batches;
    ASSERT_TRUE(wait(120s, [&] { return agreed() >= goal; })) << where_they_are();
  }

  std::size_t answers(SiteId site) { return world_->clients(site).update_latencies().size(); }
  void expect_answers(SiteId site, Duration bound = 30s) {
    const std::size_t goal = answers(site) + 3 * kWideInterval;
    EXPECT_TRUE(wait(bound, [&] { return answers(site) >= goal; })) << where_they_are();
  }

  std::uint64_t counted(ServerId id, const std::string& name) {
    const wire::StatusReply now = status(id);
    const auto found = std::ranges::find(now.counters(), name, &wire::Counter::name);
    return found == now.counters().end() ? 0 : found->value();
  }

  template <class Fault>
  void at_nodes(SiteId site) {
    for (ServerIndex node = 0; node < 3; ++node) world_->inject(Fault{{site, node}});
  }

  // `see` is shown every message between servers, and returns whether it is lost.
  void watch(std::function<bool(ServerId from, ServerId to, const wire::Envelope&)> see) {
    world_->network().lose([see = std::move(see)](ServerId from, ServerId to, const Bytes& frame) {
      wire::Envelope envelope;
      return envelope.ParseFromString(frame) && see(from, to, envelope);
    });
  }

  void finish() {
    world_->network().lose({});
    world_->heal();
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(120s)) << where_they_are();
    EXPECT_GT(world_->checker().digests_compared(), 0U);
  }
};

}  // namespace steward::sim
