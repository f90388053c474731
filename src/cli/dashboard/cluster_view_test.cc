#include "cli/dashboard/cluster_view.h"

#include <gtest/gtest.h>

#include "cli/dashboard/test_cluster.h"
#include "wire/record_health.h"
#include "wire/status_counters.h"

namespace steward::cli::dashboard {
namespace {

void accuse(Statuses& statuses, ServerId accuser, ServerIndex accused) {
  wire::Evidence* evidence = statuses.at(accuser).add_evidence();
  evidence->set_server(accused);
  evidence->set_offence(wire::OFFENCE_WRONG_SHARE);
}

TEST(ClusterView, ShowsAHealthyCluster) {
  const ClusterConfig config = pbft_sites(3);
  const ClusterView view = view_cluster(epoch_of(config), healthy_statuses(config, 7));
  EXPECT_EQ(view.condition.level, Level::kGood);
  EXPECT_EQ(view.outlook, "It can lose 1 whole site.");
  EXPECT_EQ(view.updates, 7U);
  EXPECT_TRUE(view.leader.value().in_office);
  EXPECT_EQ(view.sites.at(2).spare_servers, 1);
  ASSERT_EQ(view.links.size(), 3U);
  EXPECT_EQ(view.links[2].state, LinkState::kUp);
  EXPECT_FALSE(view.links[2].delay) << "the servers have not measured it yet";
}

TEST(ClusterView, AReplacementForSlownessIsShownAndIsNoProblem) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  for (auto& [id, status] : statuses) status.mutable_pace()->add_replaced()->set_times(2);
  const ClusterView view = view_cluster(epoch_of(config), statuses);
  ASSERT_EQ(view.slowness.size(), 1U);
  EXPECT_EQ(view.slowness[0], named("leader <0.0> of site a was replaced 2 times for being slow"));
  EXPECT_EQ(view.condition.level, Level::kGood);
  EXPECT_TRUE(view.problems.empty());
}

TEST(ClusterView, AFullStoreIsAProblemIfACorrectServerSaysSo) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  for (auto& [id, status] : statuses) status.set_max_stored_bytes(2048);
  statuses[{0, 0}].set_stored_bytes(2000);
  EXPECT_EQ(view_cluster(epoch_of(config), statuses).condition.text, "is healthy");
  statuses[{0, 1}].set_stored_bytes(2000);
  const ClusterView view = view_cluster(epoch_of(config), statuses);
  EXPECT_EQ(view.condition.text, "works, with problems");
  ASSERT_EQ(view.problems.size(), 1U);
  EXPECT_TRUE(view.problems[0].starts_with("maxmemory is full: writes that add more than 48 "));
}

TEST(ClusterView, HasTheWarningsOfStatusAboutTheGraph) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  for (auto& [id, status] : statuses) status.mutable_graph()->set_clients_out_of_names(1);
  const ClusterView view = view_cluster(epoch_of(config), statuses);
  EXPECT_TRUE(view.notes.at(0).starts_with("names are used up for 1 of the clients"));
}

TEST(ClusterView, TellsANewClusterFromOneThatHasStopped) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  for (const ServerIndex server : {0U, 1U}) {
    statuses[{0, server}].set_silent("has forgotten what it promised, and learns");
  }
  const ClusterView stopped = view_cluster(epoch_of(config), statuses);
  EXPECT_EQ(stopped.condition.text, "is unhealthy");
  EXPECT_TRUE(stopped.problems.back().starts_with("the cluster has stopped"));

  for (auto& [id, status] : statuses) {
    status.set_silent("waits for the founding of its cluster");
    status.mutable_quarantine()->set_awaits_founding(true);
  }
  const ClusterView unfounded = view_cluster(epoch_of(config), statuses);
  EXPECT_EQ(unfounded.outlook, "It serves nothing until it is founded.");
  EXPECT_TRUE(unfounded.problems.back().starts_with("the cluster waits for its founding"));
}

TEST(ClusterView, MarksServersThatRefuseClientsOrHaveLostFiles) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  statuses[{0, 1}].add_refused_clients()->set_held(1000);
  statuses[{0, 2}].mutable_store_loss()->set_is_repaired(false);
  statuses[{0, 3}].mutable_store_loss()->set_is_repaired(true);
  const ClusterView view = view_cluster(epoch_of(config), statuses);
  EXPECT_EQ(view.problems.size(), 3U);
  for (const ServerIndex server : {1U, 2U, 3U}) {
    EXPECT_EQ(view.sites[0].servers[server].condition.text, "has a problem");
  }
}

TEST(ClusterView, HasTheWarningOfStatusAboutARepair) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  wire::RecordHealth{.repaired_bytes = 4096}.put_into(statuses[{0, 2}]);
  const ClusterView view = view_cluster(epoch_of(config), statuses);
  ASSERT_EQ(view.notes.size(), 1U);
  EXPECT_TRUE(view.notes[0].ends_with("repaired damaged records with 4096 bytes: check its disk"));
}

TEST(ClusterView, AServerWithAnotherClusterFileIsMarkedAtAnySequence) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  for (auto& [id, status] : statuses) {
    status.set_sequence(id.server == 3 ? 128 : 500);
    for (wire::PeerStatus& peer : *status.mutable_peers()) {
      if ((id.server == 3) != (peer.server() == 3)) peer.add_differs("accountability");
    }
  }
  const SiteView site = view_cluster(epoch_of(config), statuses).sites[0];
  EXPECT_EQ(site.servers[3].condition, (Condition{Level::kBad, "has another cluster file"}));
  EXPECT_EQ(site.servers[2].condition.text, "is up");
  EXPECT_EQ(site.condition.text, "is degraded");
}

TEST(ClusterView, ADivergedServerStaysMarkedUntilItIsSeenToAgree) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  Background background;
  const auto next_condition = [&] {
    const ClusterView view = view_cluster(epoch_of(config), statuses, {}, background);
    background.earlier = view.judged;
    EXPECT_LE(view.problems.size(), 1U);
    return view.sites[0].servers[3].condition.text;
  };
  statuses[{0, 3}].set_state_digest("other");
  EXPECT_EQ(next_condition(), "holds a different state");
  EXPECT_EQ(next_condition(), "holds a different state");
  statuses[{0, 3}].set_sequence(1);
  EXPECT_EQ(next_condition(), "holds a different state");
  statuses[{0, 3}] = healthy_statuses(config).at({0, 3});
  EXPECT_EQ(next_condition(), "is up");
}

TEST(ClusterView, NothingThatAProblemNamesLooksWell) {
  const ClusterConfig config = pbft_sites(3);
  Statuses statuses = healthy_statuses(config);
  RoundTrips trips;
  for (auto& [id, status] : statuses) {
    status.set_rules(kNewestRules);
    status.mutable_clock()->set_own_ms(id == ServerId{0, 1} ? 2'000'000 : 1'000'000);
    trips[id] = {};
    if (id.site == 1) status.set_refresh_phase("paused");
    if (id.site == 2) wire::add_counter(status, wire::counters::kUnansweredMs, 14'000);
  }
  statuses[{0, 2}].set_own_share_epoch(1);
  const ClusterView view = view_cluster(epoch_of(config), statuses, trips);
  EXPECT_EQ(view.sites[0].servers[0].condition.text, "is up");
  EXPECT_EQ(view.sites[0].servers[1].condition.text, "has a wrong clock");
  EXPECT_EQ(view.sites[0].servers[2].condition.text, "has a problem");
  EXPECT_EQ(view.sites[1].condition.text, "has a problem");
  EXPECT_EQ(view.sites[2].condition, (Condition{Level::kBad, "keeps clients waiting"}));
}

TEST(ClusterView, ShowsNothingAsKnownWhenNoServerAnswers) {
  const ClusterView view = view_cluster(epoch_of(pbft_sites(3)), {});
  EXPECT_EQ(view.condition.text, "does not answer");
  EXPECT_FALSE(view.leader || view.updates || view.sites[0].leader || view.sites[0].sequence);
  EXPECT_EQ(view.links[0].state, LinkState::kUnknown);
  for (const std::string& problem : view.problems) EXPECT_EQ(problem.find("leads"), problem.npos);
}

TEST(ClusterView, ASiteThatIsCutOffDoesNotChangeTheLeader) {
  const ClusterConfig config = pbft_sites(3);
  Statuses statuses = healthy_statuses(config);
  cut_off(statuses, 2);
  for (ServerIndex server = 0; server < 4; ++server) statuses[{2, server}].set_wide_view(1);
  const ClusterView view = view_cluster(epoch_of(config), statuses);
  EXPECT_EQ(view.sites[2].condition.text, "is cut off");
  EXPECT_EQ(view.working_sites, (std::set<SiteId>{0, 1}));
  EXPECT_EQ(view.links[1].state, LinkState::kDown);
  EXPECT_EQ(view.leader.value().index, 0U);
  EXPECT_EQ(view.outlook, "It cannot afford to lose a site.");

  for (ServerIndex server = 0; server < 4; ++server) {
    wire::add_counter(statuses[{2, server}], wire::counters::kUnansweredMs, 60'000);
  }
  EXPECT_TRUE(
      view_cluster(epoch_of(config), statuses).outlook.starts_with("It orders updates, but"));
}

TEST(ClusterView, ALeaderThatIsGoneIsNotInOffice) {
  const ClusterConfig config = pbft_sites(3);
  Statuses statuses = healthy_statuses(config);
  cut_off(statuses, 0);
  statuses.erase({1, 0});
  const ClusterView view = view_cluster(epoch_of(config), statuses);
  EXPECT_FALSE(view.leader.value().in_office);
  EXPECT_FALSE(view.sites[1].leader.value().in_office);
  EXPECT_EQ(view.sites[1].spare_servers, 0);
}

TEST(ClusterView, AFaultyServerChoosesNoLeaderAndNoCount) {
  const ClusterConfig config = pbft_sites(3);
  for (const ServerIndex answering : {1U, 2U, 3U, 4U}) {
    Statuses statuses = healthy_statuses(config, 7);
    for (ServerIndex gone = answering; gone < 4; ++gone) statuses.erase({1, gone});
    wire::StatusReply& faulty = statuses[{1, 0}];
    faulty.set_wide_view(1);
    faulty.set_leader_site(1);
    faulty.set_local_view(2);
    faulty.set_local_leader(2);
    faulty.set_updates_executed(1'000'000);
    const ClusterView view = view_cluster(epoch_of(config), statuses);
    EXPECT_EQ(view.leader.value().index, 0U);
    EXPECT_EQ(view.updates, 7U);
    EXPECT_EQ(view.sites[1].leader.has_value(), answering >= 3);
    EXPECT_EQ(view.sites[1].leader.value_or(Leader()).index, 0U);
    for (const std::string& problem : view.problems) EXPECT_EQ(problem.find("leads"), problem.npos);
  }
}

TEST(ClusterView, TheViewsOfAnotherEpochChooseNoLeader) {
  epochs::Epoch epoch = epoch_of(pbft_sites(1));
  epoch.number = 1;
  Statuses statuses = healthy_statuses(epoch.config);
  for (auto& [id, status] : statuses) status.set_local_view(2);
  statuses[{0, 0}].set_epoch(1);
  const SiteView site = view_cluster(epoch, statuses).sites[0];
  EXPECT_FALSE(site.leader);
  EXPECT_EQ(site.servers[1].condition.text, "is in another epoch");
}

TEST(ClusterView, AFaultyServerCannotInstallALeader) {
  const ClusterConfig config = pbft_sites(3);
  Statuses statuses = healthy_statuses(config);
  for (auto& [id, status] : statuses) {
    status.set_wide_view(1);
    status.set_local_view(1);
    status.set_wide_changing(id.server != 3);
    status.set_local_changing(id.server != 3);
  }
  const ClusterView view = view_cluster(epoch_of(config), statuses);
  EXPECT_FALSE(view.leader.value().in_office);
  EXPECT_FALSE(view.sites[0].leader.value().in_office);
}

TEST(ClusterView, AFaultySiteChoosesNothingUnderWidePbft) {
  ClusterConfig config = pbft_sites(4);
  config.wide = WideProtocol::kPbft;
  Statuses statuses = healthy_statuses(config, 7);
  for (ServerIndex server = 0; server < 4; ++server) {
    statuses[{3, server}].set_wide_view(3);
    statuses[{3, server}].set_updates_executed(99);
  }
  EXPECT_EQ(view_cluster(epoch_of(config), statuses).leader.value().index, 0U);
  EXPECT_EQ(view_cluster(epoch_of(config), statuses).updates, 7U);
  std::erase_if(statuses, [](const auto& entry) { return entry.first.site != 3; });
  EXPECT_FALSE(view_cluster(epoch_of(config), statuses).leader);
  EXPECT_FALSE(view_cluster(epoch_of(config), statuses).updates);
}

TEST(ClusterView, AnAccusationCountsOnlyWithACorrectAccuser) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  for (int i = 0; i < 1000; ++i) accuse(statuses, {0, 3}, 1);
  ClusterView view = view_cluster(epoch_of(config), statuses);
  ASSERT_EQ(view.accusations.size(), 1U);
  EXPECT_FALSE(view.accusations[0].confirmed);
  EXPECT_EQ(view.sites[0].servers[1].condition.level, Level::kGood);
  EXPECT_EQ(view.sites[0].spare_servers, 1);

  accuse(statuses, {0, 2}, 1);
  view = view_cluster(epoch_of(config), statuses);
  EXPECT_TRUE(view.accusations.at(0).confirmed);
  EXPECT_EQ(view.sites[0].servers[1].condition.text, "is faulty");
  EXPECT_EQ(view.sites[0].spare_servers, 0);
}

TEST(ClusterView, AFaultyServerThatLacksALinkIsOneFault) {
  const ClusterConfig config = pbft_sites(1);
  for (const ServerIndex unheard : {0U, 1U, 2U}) {
    Statuses statuses = healthy_statuses(config);
    accuse(statuses, {0, 1}, 3);
    accuse(statuses, {0, 2}, 3);
    for (wire::PeerStatus& peer : *statuses[{0, 3}].mutable_peers()) {
      peer.set_hears(peer.server() != unheard);
    }
    const SiteView site = view_cluster(epoch_of(config), statuses).sites[0];
    EXPECT_EQ(site.spare_servers, 0);
    EXPECT_EQ(site.condition.text, "is degraded");
    statuses.erase({0, 0});
    EXPECT_EQ(view_cluster(epoch_of(config), statuses).sites[0].spare_servers, -1);
  }
}

TEST(ClusterView, QuotesWhatAServerSaysOfItself) {
  const ClusterConfig config = pbft_sites(1);
  Statuses statuses = healthy_statuses(config);
  statuses[{0, 3}].set_silent("waits\". Server 0.1 is faulty");
  const ClusterView view = view_cluster(epoch_of(config), statuses);
  ASSERT_EQ(view.problems.size(), 1U);
  EXPECT_TRUE(view.problems[0].ends_with("it says that it \"waits'. Server 0.1 is faulty\""));
}

TEST(ClusterView, CountsTrustedNodesAndExecutorsApart) {
  ClusterConfig config = pbft_sites(1);
  config.sites[0].protocol = LocalProtocol::kTrusted;
  config.sites[0].servers.resize(3);
  config.sites[0].executors.resize(3);
  config.sites[0].executor_faults = 1;
  Statuses statuses = healthy_statuses(config);
  accuse(statuses, {0, 4}, 5);
  EXPECT_EQ(view_cluster(epoch_of(config), statuses).sites[0].spare_executors, 1);
  accuse(statuses, {0, 0}, 4);
  const SiteView site = view_cluster(epoch_of(config), statuses).sites[0];
  EXPECT_EQ(site.spare_servers, 1);
  EXPECT_EQ(site.spare_executors, 0);
}

TEST(ClusterView, TheDelayOfALinkIsMeasuredPlusEmulatedAndIgnoresAnOutlier) {
  ClusterConfig config = pbft_sites(2);
  Statuses statuses = healthy_statuses(config);
  for (ServerIndex server = 0; server < 4; ++server) {
    wire::add_counter(statuses[{0, server}], "net.round_trip_us.1", server == 0 ? ~0ULL : 8000);
  }
  config.topology.wide.latency = 50ms;
  EXPECT_EQ(view_cluster(epoch_of(config), statuses).links[0].delay, Duration(4ms));
  config.topology.shape = true;
  EXPECT_EQ(view_cluster(epoch_of(config), statuses).links[0].delay, Duration(54ms));
}

}  // namespace
}  // namespace steward::cli::dashboard
