// Clients that accept only what F+1 sites have answered
// (docs/protocols/clients.md#cross-site-answers).
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

constexpr SiteId kByzantineSite = 1;

ClusterConfig four_sites(std::size_t servers, LocalProtocol local) {
  return test_cluster(4, servers, local, WideProtocol::kPbft);
}

class CrossSiteAnswers : public testing::TestWithParam<NamedCluster> {
 protected:
  void make(bool cross_site_answers) {
    ClusterConfig config = GetParam().config;
    config.cross_site_answers = cross_site_answers;
    WorldOptions options;
    options.workload = {.users = 1, .think = 300ms, .read_percent = 50, .as_gateway = true};
    world_ = *World::make(config, options);
  }
  SiteClients& victims() { return world_->clients(kByzantineSite); }

  // The checker compares each answer with the history.
  void expect_right_answers(Duration duration) {
    world_->start_clients();
    world_->run_for(duration);
    EXPECT_GE(victims().update_latencies().size(), 2U);
    EXPECT_GE(victims().read_latencies().size(), 2U);
    EXPECT_EQ(victims().failed(), 0U);
  }
  void expect_right_answers_despite(Deceit deceit, Duration duration = 3s) {
    make(true);
    world_->corruption().corrupt_site(kByzantineSite, deceive_clients(deceit));
    expect_right_answers(duration);
  }

  std::unique_ptr<World> world_;
};

TEST_P(CrossSiteAnswers, AreRightAlthoughTheOwnSiteForgesResults) {
  expect_right_answers_despite(Deceit::kWrongResults);
  EXPECT_GT(victims().client().lies().front(), 0U);
  EXPECT_EQ(victims().client().lies().back(), 0U);
}

TEST_P(CrossSiteAnswers, AreRightAlthoughTheOwnSiteForgesSequenceNumbers) {
  expect_right_answers_despite(Deceit::kWrongSequences);
}

TEST_P(CrossSiteAnswers, KeepTheOwnSiteFromHavingAnUpdateExecutedTwice) {
  expect_right_answers_despite(Deceit::kExpiredSessions);
}

TEST_P(CrossSiteAnswers, ComeQuicklyOnceTheClientAvoidsASiteThatDropsItsUpdates) {
  expect_right_answers_despite(Deceit::kDropsUpdates, 16s);
  // The last update may be one of those with which the client gives its own site another chance.
  const std::vector<Duration>& latencies = victims().update_latencies();
  const auto slow = std::ranges::count_if(
      latencies, [&](Duration one) { return one >= world_->config().timeouts.client_retry; });
  EXPECT_LT(2 * slow, std::ssize(latencies));
}

TEST_P(CrossSiteAnswers, ComeWhileAllServersOfTheOwnSiteAreDown) {
  make(true);
  world_->run_for(500ms);
  for (const ServerId server : world_->cluster().servers_of(kByzantineSite))
    world_->inject(Crash{server});
  expect_right_answers(3s);
}

TEST_P(CrossSiteAnswers, AreNotGivenToAClientThatIsCutOffWithItsSite) {
  make(true);
  world_->run_for(500ms);
  world_->inject(CutSite{kByzantineSite, true});
  bool is_answered = false;
  victims().query({}, [&is_answered](const Result<Bytes>&) { is_answered = true; });
  world_->run_for(3s);
  EXPECT_FALSE(is_answered);
  world_->inject(CutSite{kByzantineSite, false});
  world_->run_for(20s);
  EXPECT_TRUE(is_answered);
}

TEST_P(CrossSiteAnswers, AreNeededBecauseAClientOtherwiseBelievesItsByzantineSite) {
  make(false);
  world_->corruption().corrupt_site(kByzantineSite, deceive_clients(Deceit::kWrongResults));
  Bytes told;
  victims().query("any read", [&told](const Result<Bytes>& result) { told = result.value(); });
  world_->run_for(2s);
  EXPECT_EQ(told, "forged");
}

INSTANTIATE_TEST_SUITE_P(
    Sites, CrossSiteAnswers,
    testing::Values(NamedCluster{"Single", four_sites(1, LocalProtocol::kSingle)},
                    NamedCluster{"Paxos", four_sites(3, LocalProtocol::kPaxos)},
                    NamedCluster{"Pbft", four_sites(4, LocalProtocol::kPbft)}),
    testing::PrintToStringParamName());

}  // namespace
}  // namespace steward::sim
