#include "server/runtime/chronicle.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "wire/founding_advice.h"

namespace steward::runtime {
namespace {

using Lines = std::vector<std::string>;

// With these, servers have only their numbers.
const crypto::KeyDirectory kWithoutKeys;

ClusterConfig cluster() {
  ClusterConfig config;
  for (const char* name : {"here", "there"}) {
    SiteConfig site;
    site.name = name;
    site.servers.resize(4);
    config.sites.push_back(site);
  }
  return config;
}

TEST(Chronicle, TellsOfEachChangeOnce) {
  const ClusterConfig config = cluster();
  Chronicle chronicle(config, kWithoutKeys);
  wire::StatusReply status;
  EXPECT_EQ(chronicle.look(status), (Lines{"server 0.0 leads site here (view 0)",
                                           "site here leads the sites (wide view 0)"}));
  status.set_sequence(17);
  EXPECT_EQ(chronicle.look(status), Lines{});

  status.set_local_changing(true);
  status.set_local_view(1);
  EXPECT_EQ(chronicle.look(status), Lines{"site here is choosing another leader"});
  status.set_local_view(2);
  EXPECT_EQ(chronicle.look(status), Lines{}) << "an attempt is no news";
  status.set_local_changing(false);
  status.set_local_leader(2);
  EXPECT_EQ(chronicle.look(status), Lines{"server 0.2 leads site here (view 2)"});

  status.set_wide_view(1);
  status.set_leader_site(1);
  EXPECT_EQ(chronicle.look(status), Lines{"site there leads the sites (wide view 1)"});
}

TEST(Chronicle, NamesTheSitesOfAFork) {
  const ClusterConfig config = cluster();
  Chronicle chronicle(config, kWithoutKeys);
  wire::StatusReply status;
  status.mutable_fork()->add_sites(1);
  EXPECT_EQ(chronicle.look(status).back(),
            "other sites (there) hold another state at the same checkpoint: see docs/recovery.md");
}

TEST(Chronicle, SaysWhatAServerLacksAndWhenItHasIt) {
  const ClusterConfig config = cluster();
  Chronicle chronicle(config, kWithoutKeys);
  wire::StatusReply status;
  status.set_silent("learns");
  status.mutable_transfer()->set_sequence(128);
  const Lines first = chronicle.look(status);
  ASSERT_EQ(first.size(), 4U);
  EXPECT_EQ(first[2], "this server does not vote: it learns");
  status.clear_silent();
  status.clear_transfer();
  EXPECT_EQ(chronicle.look(status), (Lines{"this server votes", "this server has the state"}));
}

ClusterConfig three_paxos_sites() {
  ClusterConfig config = cluster();
  config.sites.emplace_back().name = "yonder";
  config.site_faults = 1;
  for (SiteConfig& site : config.sites) {
    site.protocol = LocalProtocol::kPaxos;
    site.servers.resize(3);
  }
  return config;
}

bool logs(const ClusterConfig& config, const wire::StatusReply& status, Duration not_voting,
          std::string_view part) {
  const Lines lines = Chronicle(config, kWithoutKeys).look(status, not_voting);
  return fmt::format("{}", fmt::join(lines, "\n")).find(part) != std::string::npos;
}

TEST(Chronicle, TellsTheEndOfAQuarantineInTheNextEpoch) {
  EXPECT_EQ(Chronicle(cluster(), kWithoutKeys, true).look({}).back(),
            "this server is no longer in quarantine");
}

TEST(Chronicle, GivesTheExitOfEachQuarantine) {
  ClusterConfig config = three_paxos_sites();
  wire::StatusReply status;
  status.add_peers()->set_server(2);
  wire::Quarantine& held = *status.mutable_quarantine();
  EXPECT_TRUE(logs(config, status, 60s, "and does not hear 0.2: start what is down"));
  held.set_awaits_founding(true);
  EXPECT_FALSE(logs(config, status, 0s, "cluster found")) << "no peer has answered yet";
  EXPECT_TRUE(logs(config, status, 60s, "`steward cluster found`"));
  EXPECT_TRUE(logs(config, status, 60s, wire::kFoundingAdvice));

  held.set_awaits_founding(false);
  held.set_needs_readmission(true);
  EXPECT_TRUE(logs(config, status, 0s, "`steward cluster readmit --site here`"));
  held.set_reason(wire::QUARANTINE_OUTVOTED);
  EXPECT_TRUE(logs(config, status, 0s, "`steward backup --data DIR`"));
  EXPECT_FALSE(logs(config, status, 0s, "readmit"));
  held.set_reason(wire::QUARANTINE_EMPTY);
  config.sites.resize(1);
  EXPECT_TRUE(logs(config, status, 0s, "erase nothing, and find the original disks"));
  EXPECT_FALSE(logs(config, status, 0s, "readmit"));
}

TEST(Chronicle, AdvisesAStatementOnlyAfterAWhileAndWhereItEndsTheWait) {
  const ClusterConfig config = three_paxos_sites();
  wire::StatusReply status;
  status.set_site_silence(wire::SITE_ASKS);
  status.mutable_wait()->add_sites(2);
  EXPECT_FALSE(logs(config, status, 1s, "waits for"));
  EXPECT_TRUE(logs(config, status, 60s, "`steward gone --site yonder`, by which you attest"));
  status.mutable_wait()->add_sites(1);
  EXPECT_TRUE(logs(config, status, 60s, "this server waits for site there"));
  EXPECT_FALSE(logs(config, status, 60s, "steward gone"));

  status.mutable_wait()->add_servers(1);
  EXPECT_TRUE(logs(config, status, 60s, "`steward gone --server 0.1`, by which you attest"));
  status.mutable_wait()->add_servers(2);
  EXPECT_FALSE(logs(config, status, 60s, "steward gone"));
}

TEST(Chronicle, NamesTheCommandForAContradictedSiteUnlessTheServerMayOnlyLag) {
  wire::StatusReply status;
  status.set_site_silence(wire::SITE_LEARNS);
  status.mutable_wait()->add_sites(2);
  EXPECT_TRUE(logs(three_paxos_sites(), status, 60s, "`steward cluster readmit --site here`"));
  EXPECT_FALSE(logs(three_paxos_sites(), status, 60s, "steward gone"));
  ClusterConfig integrated = three_paxos_sites();
  integrated.wide = WideProtocol::kSteward;
  EXPECT_TRUE(logs(integrated, status, 60s, "either this server has lagged"));
}

TEST(Chronicle, TellsEachPhaseOfACatchUp) {
  const ClusterConfig config = cluster();
  Chronicle chronicle(config, kWithoutKeys);
  wire::StatusReply status;
  status.mutable_backlog()->set_is_fetching(true);
  EXPECT_TRUE(chronicle.look(status).back().starts_with("this site catches up: it fetches"));
  status.mutable_backlog()->set_followed(9);
  EXPECT_EQ(chronicle.look(status), Lines{});
  status.mutable_backlog()->set_is_fetching(false);
  EXPECT_TRUE(chronicle.look(status).at(0).ends_with("executes its backlog"));
  EXPECT_EQ(chronicle.look({}), Lines{"this site no longer has a backlog"});
}

TEST(Chronicle, WarnsOnceOfEachReplacementForSlowness) {
  const ClusterConfig config = cluster();
  Chronicle chronicle(config, kWithoutKeys);
  wire::StatusReply status;
  EXPECT_EQ(chronicle.new_replacements(status), Lines{});
  wire::SlowHolder& leader = *status.mutable_pace()->add_replaced();
  leader.set_server(2);
  leader.set_times(1);
  Lines lines = chronicle.new_replacements(status);
  ASSERT_EQ(lines.size(), 1U);
  EXPECT_TRUE(
      lines[0].starts_with("leader 0.2 of site here was replaced once for being slow. Check"));
  EXPECT_EQ(chronicle.new_replacements(status), Lines{});

  leader.set_times(2);
  wire::SlowHolder& link = *status.mutable_pace()->add_replaced();
  link.set_role(wire::ROLE_LINK);
  link.set_site(1);
  link.set_peer(3);
  link.set_times(1);
  lines = chronicle.new_replacements(status);
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_TRUE(lines[0].starts_with("leader 0.2 of site here was replaced 2 times"));
  EXPECT_TRUE(lines[1].starts_with("the link from 0.0 in here to 1.3 in there was replaced once"));
}

TEST(Chronicle, GivesTheNameAndAddressOfEachPeer) {
  ClusterConfig config = cluster();
  config.sites[0].servers[2] = {"n2", 7000};
  config.sites[1].servers[3] = {"fd00::3", 7001};
  crypto::KeyDirectory keys;
  keys.sites = {{{"a", "b", "c", "d"}, nullptr}, {{"e", "f", "g", "h"}, nullptr}};
  const std::string near = "here-2e7d2c03 (0.2 at n2:7000)";
  Chronicle chronicle(config, keys);
  wire::StatusReply status;
  status.set_local_leader(2);
  EXPECT_EQ(chronicle.look(status).at(0), "server " + near + " leads site here (view 0)");

  wire::SlowHolder& link = *status.mutable_pace()->add_replaced();
  link.set_role(wire::ROLE_LINK);
  link.set_server(2);
  link.set_site(1);
  link.set_peer(3);
  link.set_times(1);
  EXPECT_TRUE(chronicle.new_replacements(status).at(0).starts_with(
      "the link from " + near + " in here to there-aaa94026 (1.3 at [fd00::3]:7001) in there"));

  status.add_evidence()->set_server(2);
  status.add_evidence()->set_site(1);
  const Lines lines = chronicle.new_evidence(status);
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_TRUE(lines[0].starts_with("this server holds evidence against server " + near + ": "));
  EXPECT_TRUE(lines[1].starts_with("this server holds evidence against site there: "));
  EXPECT_EQ(chronicle.new_evidence(status), Lines{});
}

TEST(Chronicle, NobodyLeadsWhereThereIsNoChoice) {
  ClusterConfig config = cluster();
  config.sites.resize(1);
  config.sites[0].servers.resize(1);
  EXPECT_EQ(Chronicle(config, kWithoutKeys).look({}), Lines{});
}

}  // namespace
}  // namespace steward::runtime
