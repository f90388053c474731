#include "server/runtime/chronicle.h"

#include <gtest/gtest.h>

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

TEST(Chronicle, TellsTheEndOfAQuarantineInTheNextEpoch) {
  const ClusterConfig config = cluster();
  wire::StatusReply status;
  status.mutable_quarantine()->set_needs_readmission(true);
  EXPECT_TRUE(
      Chronicle(config, kWithoutKeys).look(status).back().ends_with("readmit --site here`"));
  EXPECT_EQ(Chronicle(config, kWithoutKeys, true).look({}).back(),
            "this server is no longer in quarantine");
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
