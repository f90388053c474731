#include "cli/status/health.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "cli/status/testing/named_servers.h"
#include "cli/status/testing/server_reports.h"
#include "wire/status_counters.h"

namespace steward::cli {
namespace {

ClusterConfig cluster() {
  ClusterConfig config;
  config.site_faults = 1;
  for (const char* name : {"a", "b", "c"}) {
    SiteConfig site;
    site.name = name;
    site.servers.resize(4);
    config.sites.push_back(site);
  }
  return config;
}

epochs::Epoch abc() { return epoch_of(cluster()); }

TEST(Health, NobodyAnswers) {
  const Health health = judge(abc(), {});
  EXPECT_FALSE(health.healthy);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_TRUE(health.problems[0].text.starts_with("no server answers: start the servers"));
  EXPECT_EQ(health.can_lose, "Nothing is known about its state.");
}

TEST(Health, OnlyAQuorumOfSitesReplacesTheLeaderSite) {
  const ClusterConfig config = cluster();
  Statuses statuses = all_well(config);
  const auto takes_over_without = [&](SiteId site) {
    std::erase_if(statuses, [site](const auto& one) { return one.first.site == site; });
    return std::ranges::any_of(
        judge(epoch_of(config), statuses).problems,
        [](const Problem& problem) { return problem.text.ends_with("another takes over"); });
  };
  EXPECT_TRUE(takes_over_without(0));
  EXPECT_FALSE(takes_over_without(1));
}

TEST(Health, ARestoreIsAProblemOnTheWordOfACorrectServer) {
  Statuses statuses = all_well(cluster());
  statuses.at({0, 0}).set_restoring(true);
  EXPECT_TRUE(judge(abc(), statuses).problems.empty());
  statuses.at({0, 1}).set_restoring(true);
  EXPECT_TRUE(judge(abc(), statuses).problems.at(0).text.starts_with("a restore is under way"));
  EXPECT_FALSE(judge(abc(), statuses).healthy);
}

TEST(Health, AnUnfinishedUpgradeIsUnhealthyUntilACorrectServerHasFinishedIt) {
  const epochs::Epoch epoch = begun_at_version(6, abc());
  Statuses statuses = all_well(cluster());
  for (auto& [id, status] : statuses) status.set_rules(kNewestRules - 1);
  statuses.at({1, 0}).set_rules(kNewestRules);
  EXPECT_FALSE(judge(epoch, statuses).healthy);
  EXPECT_EQ(judge(epoch, statuses).problems.at(0).subject.servers.size(), 11U);

  for (auto& [id, status] : statuses) status.set_rules(kNewestRules);
  EXPECT_TRUE(judge(epoch, statuses).problems.empty());
  statuses.at({2, 3}).set_rules(6);
  const Health health = judge(epoch, statuses);
  EXPECT_TRUE(health.healthy);
  EXPECT_EQ(health.problems.at(0).code, "upgrade_unfinished");
  EXPECT_NE(health.problems.at(0).text.find(named("is not finished on <2.3>")), std::string::npos);
}

TEST(Health, AllWell) {
  const Health health = judge(abc(), all_well(cluster()));
  EXPECT_TRUE(health.healthy);
  EXPECT_TRUE(health.problems.empty());
  EXPECT_NE(health.can_lose.find("1 more of a, 1 more of b, 1 more of c"), std::string::npos);
  EXPECT_NE(health.can_lose.find("1 whole site"), std::string::npos);
}

TEST(Health, ASiteWithoutItsLeaderFindsAnother) {
  Statuses statuses = all_well(cluster());
  statuses.erase({1, 0});
  const Health health = judge(abc(), statuses);
  EXPECT_TRUE(health.healthy);  // two sites of three
  ASSERT_EQ(health.problems.size(), 2U);
  EXPECT_NE(health.problems[1].text.find("its leader is gone"), std::string::npos);
  EXPECT_NE(health.can_lose.find("1 more of a, 1 more of c (none of b)"), std::string::npos);
  EXPECT_NE(health.can_lose.find("1 whole site"), std::string::npos);
}

TEST(Health, TwoContradictedServersOfTheStewardProtocolMayOnlyLag) {
  ClusterConfig config = cluster();
  config.wide = WideProtocol::kSteward;
  Statuses statuses = all_well(config);
  for (ServerIndex i = 0; i < 2; ++i) statuses.at({1, i}).set_site_silence(wire::SITE_LEARNS);
  EXPECT_EQ(site_silence(config, statuses, 1), wire::SITE_ASKS);
  statuses.at({1, 2}).set_site_silence(wire::SITE_LEARNS);
  EXPECT_EQ(site_silence(config, statuses, 1), wire::SITE_LEARNS);
}

TEST(Health, ASiteThatHasForgottenIsALostOne) {
  Statuses statuses = all_well(cluster());
  statuses.at({1, 0}).set_site_silence(wire::SITE_LEARNS);
  EXPECT_TRUE(judge(abc(), statuses).problems.empty()) << "one may lie";
  statuses.at({1, 1}).set_site_silence(wire::SITE_LEARNS);
  const Health health = judge(abc(), statuses);
  EXPECT_TRUE(health.healthy);
  ASSERT_EQ(health.problems.size(), 2U);
  EXPECT_TRUE(health.problems[0].text.starts_with("site b does not vote: it "));
  EXPECT_EQ(health.problems[1].code, "site_lost_state");
  EXPECT_EQ(health.to_readmit, std::set<SiteId>{1});
  std::erase_if(statuses, [](const auto& one) { return one.first.site == 2; });
  EXPECT_FALSE(judge(abc(), statuses).healthy);
}

TEST(Health, TwoSitesShortOfAQuorumAreTooMany) {
  Statuses statuses = all_well(cluster());
  for (SiteId site = 1; site < 3; ++site) {
    statuses.erase({site, 2});
    statuses.erase({site, 3});
  }
  EXPECT_FALSE(judge(abc(), statuses).healthy);
}

TEST(Health, AServerThatForgotDoesNotCountAsOneThatVotes) {
  Statuses statuses = all_well(cluster());
  statuses[{0, 2}].set_silent("has forgotten");
  Health health = judge(abc(), statuses);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(health.problems[0].text, named("server <0.2> does not vote: it has forgotten"));
  EXPECT_NE(health.can_lose.find("1 more of b, 1 more of c (none of a)"), std::string::npos);
  statuses[{0, 3}].set_silent("has forgotten");
  statuses[{1, 3}].set_silent("has forgotten");
  statuses[{1, 2}].set_silent("has forgotten");
  EXPECT_FALSE(judge(abc(), statuses).healthy);
}

TEST(Health, NamesTheServerWhoseStateDiffers) {
  Statuses statuses = all_well(cluster());
  statuses[{2, 3}].set_state_digest("other");
  statuses[{0, 1}].set_sequence(6);  // behind is not different
  statuses[{0, 1}].set_state_digest("older");
  const Health health = judge(abc(), statuses);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_NE(health.problems[0].text.find(named("server <2.3>")), std::string::npos);
  EXPECT_EQ(health.can_lose,
            "It can still lose servers: 1 more of a, 1 more of b (none of c), and 1 whole site.");
}

TEST(Health, WhoLiesAboutItsStateAccusesNobody) {
  Statuses statuses = all_well(cluster());
  statuses[{0, 1}].set_sequence(8);  // ahead of the others
  statuses[{0, 2}].set_sequence(8);
  statuses[{0, 2}].set_state_digest("a lie");
  EXPECT_TRUE(judge(abc(), statuses).problems.empty());
}

TEST(Health, NamesAServerOnceEnoughOthersHoldEvidence) {
  ClusterConfig config = cluster();
  Statuses statuses = all_well(config);
  const auto accuse = [&](ServerIndex accuser) {
    wire::Evidence* evidence = statuses[{1, accuser}].add_evidence();
    evidence->set_server(2);
    evidence->set_offence(wire::OFFENCE_WRONG_SHARE);
  };
  accuse(0);
  accuse(0);
  EXPECT_TRUE(judge(epoch_of(config), statuses).problems.empty());  // one may lie
  accuse(3);
  const Health health = judge(epoch_of(config), statuses);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_NE(health.problems[0].text.find(
                named("server <1.2> is faulty, say 2 others: it gave a wrong share")),
            std::string::npos);
  EXPECT_NE(health.can_lose.find("(none of b)"), std::string::npos) << health.can_lose;
}

TEST(Health, SaysThatAServerIsIgnoredAndHowToHearItAgain) {
  Statuses statuses = all_well(cluster());
  wire::Evidence& evidence = *statuses[{1, 0}].add_evidence();
  evidence.set_server(2);
  evidence.set_ignored(true);
  const Health doubtful = judge(abc(), statuses);  // It may lie, so only it is named.
  ASSERT_EQ(doubtful.problems.size(), 1U);
  EXPECT_TRUE(doubtful.problems.back().text.starts_with(named("server <1.0> says that it")));
  EXPECT_TRUE(doubtful.healthy);
  *statuses[{1, 3}].add_evidence() = evidence;
  const Health health = judge(abc(), statuses);
  EXPECT_TRUE(health.problems.at(1).text.starts_with(named("server <1.2> is ignored by its site")));
  EXPECT_TRUE(health.problems.at(1).text.ends_with("--hear-convicted"));
  EXPECT_NE(health.can_lose.find("(none of b)"), std::string::npos) << health.can_lose;
}

TEST(Health, NamesASiteOnceOneCorrectSiteMustHoldEvidence) {
  ClusterConfig config = cluster();
  Statuses statuses = all_well(config);
  const auto accuse = [&](ServerId accuser) {
    wire::Evidence* evidence = statuses[accuser].add_evidence();
    evidence->set_site(1);
    evidence->set_offence(wire::OFFENCE_TWO_PROPOSALS);
  };
  accuse({0, 1});
  accuse({1, 0});  // its word on itself is none
  accuse({1, 1});
  EXPECT_TRUE(judge(epoch_of(config), statuses).problems.empty());  // one may lie
  accuse({0, 2});
  const Health health = judge(epoch_of(config), statuses);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(
      health.problems[0].text.rfind("site b lies, by the word of 1 other site: it signed two", 0),
      0U)
      << health.problems[0].text;
  EXPECT_TRUE(health.can_lose.ends_with("and no site.")) << health.can_lose;
}

TEST(Health, WordsOffencesItself) {
  ClusterConfig config = cluster();
  Statuses statuses = all_well(config);
  for (const ServerIndex accuser : {0U, 2U, 3U}) {
    wire::Evidence* evidence = statuses[{1, accuser}].add_evidence();
    evidence->set_server(2);  // its word on itself is none
    // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): a peer can send any number.
    evidence->set_offence(static_cast<wire::Offence>(accuser == 0 ? 77 : -1));
  }
  const Health health = judge(epoch_of(config), statuses);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(health.problems[0].text,
            named("server <1.2> is faulty, say 2 others: it did wrong in a way that is not known "
                  "here; replace it: steward cluster replace-server --server {1.2} --address "
                  "HOST:PORT --out DIRECTORY"));
}

TEST(Health, NamesAServerWithoutAShareOfItsSitesEpoch) {
  Statuses statuses = all_well(cluster());
  statuses[{0, 3}].set_share_epoch(4);
  statuses[{0, 3}].set_own_share_epoch(2);
  const Health health = judge(abc(), statuses);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_NE(health.problems[0].text.find(named("server <0.3> holds a key share of epoch 2")),
            std::string::npos);
  EXPECT_NE(health.can_lose.find("1 more of b, 1 more of c (none of a)"), std::string::npos);
}

TEST(Health, TellsOfPausedRenewalsWhenACorrectServerDoes) {
  Statuses statuses = all_well(cluster());
  statuses[{1, 3}].set_refresh_phase("paused");
  EXPECT_TRUE(judge(abc(), statuses).problems.empty());
  for (const ServerIndex server : {0U, 1U}) statuses[{1, server}].set_refresh_phase("paused");
  const Health health = judge(abc(), statuses);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_NE(health.problems[0].text.find("'steward keys refresh --site b'"), std::string::npos);
}

TEST(Health, TellsOfSharesFromTwoDealings) {
  Statuses statuses = all_well(cluster());
  for (auto& [id, status] : statuses) {
    status.set_site_key_scheme("rsa-shoup");
    status.set_share_dealing(id == ServerId{0, 3} ? "b" : "a");
  }
  const Health health = judge(abc(), statuses);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_NE(health.problems[0].text.find(named("<0.3>: 62")), std::string::npos);
  EXPECT_NE(health.problems[0].text.find("one run of 'steward keys redeal'"), std::string::npos);
  EXPECT_NE(health.can_lose.find("(none of a)"), std::string::npos);
}

// A quorum has to sign what a site tells the others.
TEST(Health, SitesWithoutAQuorumOfSharesTellTheOthersNothing) {
  ClusterConfig config = cluster();
  Statuses statuses = all_well(config);
  for (const ServerId id : {ServerId{0, 2}, {0, 3}, {1, 2}, {1, 3}}) {
    statuses[id].set_share_epoch(1);
  }
  EXPECT_FALSE(judge(epoch_of(config), statuses).healthy);
  config.site_faults = 0;
  config.sites.resize(1);
  std::erase_if(statuses, [](const auto& one) { return one.first.site > 0; });
  EXPECT_TRUE(judge(epoch_of(config), statuses).healthy);  // there are no others
}

// --- who hears whom

TEST(Health, ASiteThatIsCutOffIsToldWhileTheOthersGoOn) {
  Statuses statuses = all_well(cluster());
  cut(statuses, [](ServerId one, ServerId other) { return one.site == 2 && other.site != 2; });
  // Its clients wait, and nobody has executed anything since.
  for (ServerIndex server = 0; server < 4; ++server) stand_still(statuses, {2, server});
  const Health health = judge(abc(), statuses);
  EXPECT_TRUE(health.healthy);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(health.problems[0].text,
            "site c is cut off: it and the other sites have not heard each other for 12 seconds");
  EXPECT_NE(health.can_lose.find("1 more of a, 1 more of b, and no site"), std::string::npos)
      << health.can_lose;
}

TEST(Health, AllSitesApartOrderNothingThoughAllAnswer) {
  Statuses statuses = all_well(cluster());
  cut(statuses, [](ServerId one, ServerId other) { return one.site != other.site; });
  const Health health = judge(abc(), statuses);
  EXPECT_FALSE(health.healthy);
  EXPECT_EQ(texts_of(health.problems),
            std::vector<std::string>{"the sites have not heard each other for 12 seconds"});
}

TEST(Health, ThoseWhomWeReachAreTooFew) {
  Statuses statuses = all_well(cluster());
  std::erase_if(statuses, [](const auto& one) { return one.first.site != 2; });
  Health health = judge(abc(), statuses);
  EXPECT_FALSE(health.healthy);
  ASSERT_FALSE(health.problems.empty());
  EXPECT_EQ(
      health.problems[0].text,
      "site a: 0 of 4 servers answer; the others hear the 4 servers of site a, so it is the way "
      "from here that is broken");
  for (ServerIndex server = 0; server < 4; ++server) {
    for (ServerIndex other = 0; other < 4; ++other) make_deaf(statuses, {2, server}, {0, other});
  }
  health = judge(abc(), statuses);
  EXPECT_EQ(
      health.problems[0].text,
      "site a: 0 of 4 servers answer; the others have not heard the 4 servers of site a for 12 "
      "seconds");
}

TEST(Health, ServersOfASiteThatDoNotHearEachOtherOrderNothing) {
  Statuses statuses = all_well(cluster());
  cut(statuses, [](ServerId one, ServerId other) {
    return one.site == other.site && one.site < 2 && one.server < 2 && other.server >= 2;
  });
  const Health health = judge(abc(), statuses);
  EXPECT_FALSE(health.healthy);
  ASSERT_GE(health.problems.size(), 2U);
  EXPECT_EQ(health.problems[0].text,
            named("server <0.0> and <0.2> and <0.3> have not heard each other for 12 seconds"));
}

TEST(Health, AServerThatHearsNobodyIsNamedAlone) {
  Statuses statuses = all_well(cluster());
  for (const auto& [other, status] : all_well(cluster())) {
    if (other != ServerId{1, 2}) make_deaf(statuses, {1, 2}, other);
  }
  const Health health = judge(abc(), statuses);
  EXPECT_TRUE(health.healthy);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(health.problems[0].text,
            named("server <1.2> has not heard <0.0>, <0.1> and 9 others for 12 seconds"));
  EXPECT_NE(health.can_lose.find("(none of b)"), std::string::npos);
}

// --- whether anything is done

TEST(Health, UpdatesThatWaitWhileAllHearEachOtherAreAStandstill) {
  Statuses statuses = all_well(cluster());
  stand_still(statuses, {0, 1});
  EXPECT_TRUE(judge(abc(), statuses).healthy);  // one may lie
  EXPECT_TRUE(judge(abc(), statuses).problems.empty());
  stand_still(statuses, {0, 2});
  const Health health = judge(abc(), statuses);
  EXPECT_FALSE(health.healthy);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(health.problems[0].text,
            named("updates wait, and none has been executed for 9 seconds, say [0.1] and [0.2]"));
}

TEST(Health, ASiteThatCatchesUpIsNoStandstill) {
  Statuses statuses = all_well(cluster());
  for (ServerIndex server = 0; server < 4; ++server) {
    stand_still(statuses, {1, server});
    statuses[{1, server}].set_sequence(5);
  }
  const Health health = judge(abc(), statuses);
  EXPECT_TRUE(health.healthy);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(health.problems[0].text,
            "site b: updates wait there until it has caught up with the others");
}

TEST(Health, ASiteWhoseClientsGetNoAnswersIsUnhealthy) {
  Statuses statuses = all_well(cluster());
  for (SiteId site = 0; site < 3; ++site) {  // one server of each site may be Byzantine
    wire::add_counter(statuses[{site, 0}], wire::counters::kUnansweredMs, ~0ULL);
  }
  wire::add_counter(statuses[{1, 1}], wire::counters::kUnansweredMs, 3000);
  EXPECT_TRUE(judge(abc(), statuses).healthy);
  EXPECT_TRUE(judge(abc(), statuses).problems.empty());
  wire::add_counter(statuses[{1, 2}], wire::counters::kUnansweredMs, 9000);
  const Health health = judge(abc(), statuses);
  EXPECT_FALSE(health.healthy);
  EXPECT_EQ(
      texts_of(health.problems),
      std::vector<std::string>{"site b: its clients have had no answer to a write for 9 seconds"});
}

TEST(Health, AServerThatLagsBehindItsSiteIsNoWitnessOfUnansweredClients) {
  ClusterConfig config = cluster();
  config.sites[1].protocol = LocalProtocol::kPaxos;  // One server is enough of a witness there.
  Statuses statuses = all_well(config);
  for (auto& [id, status] : statuses) status.set_sequence(1000);
  wire::StatusReply& witness = statuses[{1, 2}];
  wire::add_counter(witness, wire::counters::kUnansweredMs, 9000);
  witness.set_sequence(998);  // The replies of a busy site differ by a few batches.
  EXPECT_FALSE(judge(epoch_of(config), statuses).healthy);
  witness.set_idle_us(9'000'000);
  EXPECT_TRUE(judge(epoch_of(config), statuses).healthy);
  witness.set_idle_us(0);
  witness.set_sequence(500);
  EXPECT_TRUE(judge(epoch_of(config), statuses).healthy);
}

TEST(Health, AStalledTransferIsAProblemOfItsServerAlone) {
  Statuses statuses = all_well(cluster());
  wire::add_counter(statuses[{0, 2}], wire::counters::kTransferStalledMs, 3000);
  wire::add_counter(statuses[{0, 3}], wire::counters::kTransferStalledMs, 12'000);
  const Health health = judge(abc(), statuses);
  EXPECT_TRUE(health.healthy);
  EXPECT_EQ(texts_of(health.problems),
            std::vector<std::string>{
                named("server <0.3> fetches the state, and has made no progress for 12 seconds")});
}

TEST(Health, ALiarCannotHideAStandstillBehindAHighSequence) {
  Statuses statuses = all_well(cluster());
  for (ServerIndex server = 0; server < 3; ++server) stand_still(statuses, {0, server});
  statuses[{1, 0}].set_sequence(1'000'000);
  EXPECT_FALSE(judge(abc(), statuses).healthy);
}

TEST(Health, OneLiarInEachSiteTakesOutItselfAlone) {
  const ClusterConfig config = cluster();
  Statuses statuses = all_well(config);
  for (SiteId site = 0; site < 3; ++site) {
    const ServerId liar{site, 0};
    wire::StatusReply& lies = statuses[liar];
    lies.set_wide_view(1'000'001);
    lies.set_local_view(1'000'002);
    lies.set_sequence(1'000'000);
    lies.set_standstill_us(~0ULL);
    for (wire::PeerStatus& peer : *lies.mutable_peers()) {
      peer.set_hears(false);
      peer.set_silence_us(~0ULL);
      peer.set_twin(true);
      peer.add_differs("epoch");
    }
    wire::PeerStatus* nobody = lies.add_peers();
    nobody->set_site(77);
    nobody->set_server(1);
    nobody->add_differs("epoch");
  }
  const Health health = judge(epoch_of(config), statuses);
  EXPECT_TRUE(health.healthy);
  for (const std::string& problem : texts_of(health.problems)) {
    EXPECT_EQ(problem.rfind("server ", 0), 0U) << problem;
    EXPECT_EQ(problem.substr(problem.find('(') + 2, 2), ".0") << problem;
  }
  EXPECT_EQ(leader_site(epoch_of(config), statuses).view, 0U);
}

// --- what was set up wrong

TEST(Health, NamesAKeyThatTwoServersRunWith) {
  Statuses statuses = all_well(cluster());
  view(statuses, {0, 0}, {1, 2}).set_twin(true);
  EXPECT_TRUE(judge(abc(), statuses).problems.empty());
  view(statuses, {0, 1}, {1, 2}).set_twin(true);
  const Health health = judge(abc(), statuses);
  EXPECT_TRUE(health.healthy);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(health.problems[0].text.rfind(
                named("two servers run as <1.2>, say [0.0] and [0.1]: stop"), 0),
            0U)
      << health.problems[0].text;
}

TEST(Health, NamesTheServerWithAnotherClusterFile) {
  Statuses statuses = all_well(cluster());
  for (const auto& [other, status] : all_well(cluster())) {
    if (other == ServerId{1, 2}) continue;
    view(statuses, other, {1, 2}).add_differs("epoch");
    view(statuses, {1, 2}, other).add_differs("epoch");
  }
  const Health health = judge(abc(), statuses);
  EXPECT_TRUE(health.healthy);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(health.problems[0].text.rfind(named("server <1.2> runs with another cluster file than "
                                                "[0.0], [0.1] and 9 others: epoch differs; "),
                                          0),
            0U)
      << health.problems[0].text;
  EXPECT_NE(health.can_lose.find("(none of b)"), std::string::npos);  // it cannot help the others
}

}  // namespace
}  // namespace steward::cli
