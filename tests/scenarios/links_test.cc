// What sites tell each other: how much of it in the normal case, and how soon again where those who
// carry it stop or lie. That it comes once and in order is checked in every run
// (sim/checks/site_checker.h).
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "sim/attacks/attacks.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class Links : public WorldCase {
 protected:
  void finish() {
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(60s)) << where_they_are();
  }

  // Each site tells each other one so many things for each batch, and none of them twice.
  void expect_messages(std::uint64_t for_each_batch, std::uint64_t for_each_checkpoint) {
    finish();  // sites that start tell each other where they stand
    world_->run_for(1s);
    const auto before = world_->checker().sites().traffic();
    const Sequence first = world_->checker().agreed();
    world_->start_clients();
    world_->run_for(3s);
    finish();
    const Sequence batches = world_->checker().agreed() - first;
    const std::uint64_t checkpoints = (first + batches) / config_.ordering.wide_checkpoint_interval;
    const std::uint64_t expected = for_each_batch * batches + for_each_checkpoint * checkpoints;
    EXPECT_GT(batches, 20U);
    const auto& traffic = world_->checker().sites().traffic();
    const std::size_t sites = config_.sites.size();
    EXPECT_EQ(traffic.size(), sites * (sites - 1));
    for (const auto& [way, sent] : traffic) {
      const std::string where = std::to_string(way.first) + " to " + std::to_string(way.second);
      EXPECT_EQ(sent.messages - before.at(way).messages, expected)
          << where << ", " << batches << " batches";
      EXPECT_EQ(sent.copies, sent.messages) << where;
    }
  }
};

// The proposal of the leader site, the acceptance of each other one.
TEST_F(Links, CarryOneCopyOfOneMessageForEachBatchOfFiveSites) {
  make(test_cluster(5, 4), 2);
  expect_messages(1, 0);
}

// The leader site proposes and commits, others prepare and commit.
TEST_F(Links, CarryOneCopyOfTwoMessagesWhereSitesMayLie) {
  make(test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft), 4);
  expect_messages(2, 1);
}

// One server of each site does nothing for its links: in every other site the first, elsewhere the
// second. So where these sites talk to each other the first two pairs that carry a link are bad.
class BadCarriers : public Links {
 protected:
  static constexpr std::uint64_t kMostReplaced = 2;  // 2F, as many as virtual links in a row fail

  void begin() {
    ClusterConfig config = test_cluster(3, 4);
    config.timeouts.link = 1s;
    make(config, 2, 50ms);
    world_->run_for(2s);
    for (SiteId site = 0; site < config_.sites.size(); ++site) bad_.push_back({site, site % 2});
  }

  bool has_leader(SiteId site) {
    return world_->machine({site, status({site, 2}).local_leader()}).running();
  }

  // Watches how often in a row each link is replaced, until all have found a good pair. A site
  // without a leader acknowledges nothing, so a good pair that served it then may be replaced too.
  void expect_links_found() {
    std::map<SiteChecker::Way, std::uint64_t> replaced;
    std::map<SiteChecker::Way, std::set<std::uint64_t>> excused;  // by the failures before them
    for (int step = 0; step < 120; ++step) {
      world_->run_for(50ms);
      for (SiteId site = 0; site < config_.sites.size(); ++site) {
        const wire::StatusReply standing = status({site, 2});
        for (const wire::LinkStatus& link : standing.links()) {
          std::set<std::uint64_t>& pairs = excused[{site, link.site()}];
          pairs.erase(pairs.upper_bound(link.failures()), pairs.end());
          const std::size_t not_counted = pairs.size() - pairs.count(link.failures());
          std::uint64_t& most = replaced[{site, link.site()}];
          most = std::max(most, link.failures() - not_counted);
          const bool is_good =
              link.forwarder() != bad_[site].server && link.peer() != bad_[link.site()].server;
          if (is_good && !has_leader(link.site())) pairs.insert(link.failures());
        }
      }
    }
    std::uint64_t most = 0;
    for (const auto& [way, times] : replaced) {
      EXPECT_LE(times, kMostReplaced) << way.first << " to " << way.second;
      most = std::max(most, times);
    }
    EXPECT_EQ(most, kMostReplaced);
    for (SiteId site = 0; site < config_.sites.size(); ++site) {
      const wire::StatusReply standing = status({site, 2});
      for (const wire::LinkStatus& link : standing.links()) {
        EXPECT_NE(link.forwarder(), bad_[site].server);
        EXPECT_NE(link.peer(), bad_[link.site()].server);
      }
    }
    expect_live(0s, 50);
    finish();
  }

  std::vector<ServerId> bad_;
};

TEST_F(BadCarriers, ThatLieAreReplacedWithinTheBound) {
  begin();
  world_->corrupt(bad_, withhold_site_data());
  expect_links_found();
}

TEST_F(BadCarriers, ThatStopAreReplacedWithinTheBound) {
  begin();
  for (const ServerId server : bad_) world_->inject(Crash{server});
  expect_links_found();
}

}  // namespace
}  // namespace steward::sim
