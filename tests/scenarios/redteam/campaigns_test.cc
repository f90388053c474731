// Six campaigns against Steward: f servers of each site are in one hand, know what each other
// knows, and keep their keys. Each campaign goes on by blows, and each blow is harder than the one
// before; what was done before is done on. Correct servers stay of one mind all the time. After
// each blow clients of all sites ask for seconds, and no request waits longer than progress_bound()
// from when the blow was over, nor much longer than those of others (sim/checks/liveness.h).
#include <gtest/gtest.h>

#include "sim/checks/liveness.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class RedTeam : public WorldCase {
 protected:
  void make(std::size_t sites, std::size_t servers, std::uint32_t bad_clients = 0) {
    ClusterConfig config =
        test_cluster(sites, servers, LocalProtocol::kPbft, WideProtocol::kSteward);
    config.timeouts.view_change = 500ms;
    config.timeouts.client_retry = 1s;
    config.ordering.checkpoint_interval = 16;
    WorldCase::make(config, 2, 100ms, bad_clients);
    world_->run_for(1s);
  }

  // The first f of each site: they represent it in the first views.
  std::vector<ServerId> agents() const {
    std::vector<ServerId> out;
    for (SiteId site = 0; site < config_.sites.size(); ++site) {
      for (ServerIndex server = 0; server < config_.sites[site].faults; ++server) {
        out.push_back({site, server});
      }
    }
    return out;
  }
  template <class... Strategies>
  void attack(Strategies... strategies) {
    std::vector<StrategyPtr> all;
    (all.push_back(std::move(strategies)), ...);
    world_->corrupt(agents(), std::move(all));
  }

  // The blow has lasted for so long, and is over; the agents go on.
  void expect_served(Duration outage = 0s) {
    const Demand demand{2s, progress_bound(config_, outage), fairness_allowance(config_)};
    EXPECT_TRUE(demand_progress(*world_, {}, demand)) << where_they_are();
    world_->run_for(200ms);  // nobody who was thinking asks beside itself
    world_->start_clients();
  }

  void cut_off(SiteId site, Duration time) {
    world_->inject(CutSite{site, true});
    world_->run_for(time);
    world_->inject(CutSite{site, false});
  }

  void finish() {
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(progress_bound(config_, 0s))) << where_they_are();
    EXPECT_GT(world_->checker().digests_compared(), 0U);
  }
};

// Just fast enough to stay in office, then not, then silent; and while the next leader site's
// representative is as bad, the first one is cut off.
TEST_F(RedTeam, FirstSilentAndSlowRepresentativesAtBothLevels) {
  make(3, 4);
  for (const int part : {8, 2, 1}) {
    attack(slow_representative(config_.timeouts.view_change / part));
    expect_served();
  }
  attack(silent_representative());
  expect_served();
  cut_off(0, 15s);
  expect_served(15s);
  EXPECT_GT(status({1, 3}).wide_view(), 0U);
  finish();
}

// Its helpers vote for what each server was shown; then they keep what their site says from some of
// the others; then they do so while leader sites change.
TEST_F(RedTeam, SecondATwoFacedRepresentativeOfTheLeaderSiteWithItsHelpers) {
  make(3, 7);
  attack(two_faced_representative());
  expect_served();
  attack(two_faced_representative(), two_faced_site());
  expect_served();
  attack(two_faced_representative(), two_faced_site(), other_quorums());
  cut_off(0, 12s);
  expect_served(12s);
  finish();
}

// Wrong shares; then others are accused of them; then nothing is to be signed together; then the
// sites have to sign changes of views, too.
TEST_F(RedTeam, ThirdPoisonedSharesInEverySite) {
  make(3, 4);
  attack(poison_shares());
  expect_served();
  attack(poison_shares(), accuse_falsely());
  expect_served();
  attack(poison_shares(), accuse_falsely(), impossible_groups());
  expect_served();
  cut_off(0, 12s);
  expect_served(12s);
  finish();
}

// One leader site after the other is lost, each time before the last change has settled.
TEST_F(RedTeam, FourthForgedConstraintsWhileLeaderSitesChange) {
  make(3, 4);
  attack(forget_evidence());
  cut_off(0, 10s);
  expect_served(10s);
  attack(forget_evidence(), other_quorums(), two_faced_site());
  for (const SiteId site : {1U, 2U, 0U, 1U}) cut_off(site, 7s);
  expect_served(28s);
  attack(forget_evidence(), other_quorums(), two_faced_site(), two_faced_representative());
  for (const SiteId site : {2U, 0U, 1U}) cut_off(site, 9s);
  expect_served(27s);
  finish();
}

// Servers are cut off just when they are the first to vote, to leave a view or to open one: for
// longer each time.
TEST_F(RedTeam, FifthPartitionsJustWhenViewsChange) {
  make(3, 4);
  attack(silent_representative(), forget_evidence());
  for (const Duration dark : {300ms, 700ms, 2000ms}) {
    Ambush ambush;
    ambush.traps = {{Deed::kLeaves}, {Deed::kOpens}, {Deed::kVotes}, {Deed::kExecutes}};
    ambush.dark = dark;
    ambush.alone = 3 * dark;
    for (SiteId site = 0; site < 3; ++site) {
      ambush.site = site;
      world_->inject(ambush);
    }
    world_->run_for(10s);
    world_->heal();
    expect_served(10s);
  }
  finish();
}

// And clients that sign several updates with one timestamp, and others that ask for much and large,
// all at once.
TEST_F(RedTeam, SixthEverythingAtOnceAndBadClients) {
  make(3, 4, 2);
  attack(two_faced_representative(), forget_evidence(), other_quorums(), two_faced_site(),
         poison_shares(), impossible_groups(), forward_forgeries(), lie_to_clients(), mutate(20));
  expect_served();
  int answered = 0;
  for (SiteId site = 0; site < 3; ++site) {
    for (int number = 0; number < 40; ++number) {
      Bytes useless(60'000, static_cast<char>('a' + number % 26));
      useless += std::to_string(site) + "/" + std::to_string(number);
      world_->clients(site).submit(std::move(useless), [&](const Result<Bytes>&) { ++answered; });
    }
  }
  cut_off(0, 8s);
  cut_off(1, 8s);
  expect_served(16s);
  finish();
  EXPECT_EQ(answered, 3 * 40);
  for (const auto& client : world_->client_pool().bad_clients()) EXPECT_GT(client->answered(), 20U);
}

}  // namespace
}  // namespace steward::sim
