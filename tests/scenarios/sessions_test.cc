// Processes that share a key, and clients whose first server is of no use.
#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>

#include "sim/cluster/flat.h"
#include "sim/seeds.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class SwallowUpdates final : public Strategy {
 public:
  std::string name() const override { return "swallow updates"; }
  Frame receive_from_client(const Scene&, const Bytes&, Frame frame) override {
    wire::ClientMessage message;
    return message.ParseFromString(*frame) && message.has_update() ? nullptr : frame;
  }
};

class Sessions : public WorldCase {
 protected:
  // Of those in the next seconds, how many waited for a time-out.
  std::ptrdiff_t late_updates() {
    world_->run_for(6s);
    const SiteClients& clients = world_->clients(0);
    const auto& all = clients.update_latencies();
    EXPECT_GT(all.size(), 50U);
    EXPECT_EQ(clients.failed(), 0U);
    const Duration t0 = world_->config().timeouts.client_retry;
    return std::count_if(all.begin(), all.end(), [t0](Duration one) { return one >= t0; });
  }
};

TEST_F(Sessions, AFollowerThatHangsCostsOneTimeOut) {
  make(test_cluster(1, 4), 1);
  world_->run_for(500ms);
  world_->inject(Pause{{0, 1}, true});
  EXPECT_EQ(late_updates(), 1);
}

TEST_F(Sessions, OneThatAnswersAndPassesNothingOnCostsOneTimeOut) {
  make(test_cluster(1, 4), 1);
  world_->corrupt({{0, 1}}, std::make_unique<SwallowUpdates>());
  EXPECT_EQ(late_updates(), 1);
}

TEST_F(Sessions, ProcessesThatWantTheSameOnesDoNotWait) {
  WorldOptions options;
  options.workload = {.users = 12, .think = 100ms, .spread = 300ms, .processes = 3};
  world_ = *World::make(test_cluster(1, 4), options);
  world_->start_clients();
  EXPECT_EQ(late_updates(), 0);
}

TEST_F(Sessions, ProcessesGetTheirOwnResultsAmongFaultsAndLiars) {
  Sweep sweep;
  sweep.compositions.push_back({"pbft/4", *flat_cluster("pbft/4")});
  sweep.compositions.push_back({"paxos/3", *flat_cluster("paxos/3")});
  sweep.options.world.workload = {.users = 6, .think = 100ms, .processes = 3};
  sweep.options.byzantine = true;
  sweep.options.duration = 10s;
  sweep.last = 4;
  sweep.replay = [](const Composition&, std::uint64_t seed) { return std::to_string(seed); };
  std::ostringstream out;
  EXPECT_TRUE(run_seeds(sweep, out)) << out.str();
}

}  // namespace
}  // namespace steward::sim
