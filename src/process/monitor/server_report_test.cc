#include "process/monitor/server_report.h"

#include <gtest/gtest.h>

#include "common/features.h"
#include "process/monitor/exposition.h"
#include "wire/founding_advice.h"

namespace steward::monitor {
namespace {

// Sites a and b have four PBFT servers. Site c has three trusted nodes and three executors.
class ServerReport : public testing::Test {
 protected:
  ServerReport() {
    config_.site_faults = 1;
    for (const char* name : {"a", "b", "c"}) {
      config_.sites.emplace_back().name = name;
      config_.sites.back().servers.resize(4);
    }
    SiteConfig& trusted = config_.sites.back();
    trusted.protocol = LocalProtocol::kTrusted;
    trusted.servers.resize(3);
    trusted.executors.resize(3);
    trusted.executor_faults = 1;
    const auto keys = std::make_shared<crypto::KeyDirectory>();
    for (SiteConfig& site : config_.sites) {
      keys->sites.emplace_back();
      for (ServerIndex index = 0; index < site.members(); ++index) {
        keys->sites.back().servers.push_back(site.name + std::to_string(index));
      }
      for (ServerConfig& server : site.servers) server = {"host-" + site.name, 7000};
    }
    epoch_.keys = keys;
  }

  std::string about(ServerId id) const {
    const epochs::Member peer = epoch_.member(id);
    return "peer=\"" + to_string(id) + "\",peer_site=\"" + peer.site + "\",peer_name=\"" +
           peer.name() + "\",peer_address=\"host-" + peer.site + ":7000\"}";
  }

  void become(ServerId self, const std::vector<ServerId>& heard) {
    status_.Clear();
    status_.set_site(self.site);
    status_.set_server(self.server);
    status_.set_rules(kNewestRules);
    for (const ServerId id : heard) {
      wire::PeerStatus& peer = *status_.add_peers();
      peer.set_site(id.site);
      peer.set_server(id.server);
      peer.set_connected(true);
      peer.set_hears(true);
    }
  }
  std::string why_not_ready() const { return server_report(epoch_, status_, {}).why_not_ready; }
  bool exports(const std::string& part) const {
    return exposition(server_report(epoch_, status_, {}).samples).find(part) != std::string::npos;
  }

  epochs::Epoch epoch_;
  ClusterConfig& config_ = epoch_.config;
  wire::StatusReply status_;
};

TEST_F(ServerReport, AServerIsReadyWithAQuorumOfItsSite) {
  become({0, 0}, {{0, 1}, {0, 2}});
  EXPECT_EQ(why_not_ready(), "");
  status_.mutable_peers(0)->set_hears(false);
  EXPECT_EQ(why_not_ready(), "hears no quorum of its site");
}

TEST_F(ServerReport, AClockIsExportedInSecondsIfTheServerHasOne) {
  become({2, 0}, {});
  EXPECT_FALSE(exports("steward_clock_seconds"));
  become({2, 3}, {});
  status_.mutable_clock()->set_own_ms(1'800'000'012'500);
  status_.mutable_clock()->set_agreed_ms(1'800'000'000'000);
  status_.mutable_clock()->set_lag_ms(2500);
  EXPECT_TRUE(exports("\nsteward_clock_seconds 1800000012.5"));
  EXPECT_TRUE(exports("\nsteward_agreed_time_seconds 1800000000"));
  EXPECT_TRUE(exports("\nsteward_agreed_time_lag_seconds 2.5"));
}

TEST_F(ServerReport, OnlyAHolderOfTheStateExportsTheLastSnapshotAndThePendingActions) {
  become({2, 0}, {});
  EXPECT_FALSE(exports("steward_last_snapshot_seconds"));
  EXPECT_FALSE(exports("steward_pending_actions"));
  become({2, 3}, {});
  EXPECT_TRUE(exports("\nsteward_last_snapshot_seconds 0\n"));
  status_.set_snapshot_ms(1'800'000'012'500);
  status_.set_open_actions(2);
  EXPECT_TRUE(exports("\nsteward_last_snapshot_seconds 1800000012.5"));
  EXPECT_TRUE(exports("\nsteward_pending_actions 2\n"));
}

TEST_F(ServerReport, APeerWithAnotherClusterFileDoesNotCount) {
  become({0, 0}, {{0, 1}, {0, 2}, {0, 3}, {1, 0}, {1, 1}});
  status_.mutable_peers(0)->add_differs("checkpoint_interval");
  EXPECT_EQ(why_not_ready(), "");
  status_.mutable_peers(1)->add_differs("checkpoint_interval");
  EXPECT_EQ(why_not_ready(), "hears no quorum of its site");
  EXPECT_TRUE(exports("\nsteward_hears_site_quorum 1\n"));
  status_.mutable_peers(3)->add_differs("checkpoint_interval");
  EXPECT_TRUE(exports("\nsteward_hears_site_quorum 0\n"));
}

TEST_F(ServerReport, AServerThatTakesNoPartIsNotReady) {
  become({0, 0}, {{0, 1}, {0, 2}});
  status_.set_share_epoch(1);
  EXPECT_EQ(why_not_ready(), "has no current share of its site's key");
  status_.set_site_silence(wire::SITE_ASKS);
  EXPECT_TRUE(why_not_ready().starts_with("belongs to a site that has started"));
  status_.mutable_transfer()->set_sequence(128);
  EXPECT_TRUE(why_not_ready().starts_with("lags"));
  status_.set_silent("repairs its damaged records");
  EXPECT_EQ(why_not_ready(), "repairs its damaged records");
}

TEST_F(ServerReport, NoKindOfServerIsReadyBeforeItsStateIsRaised) {
  for (const ServerId self : {ServerId{0, 0}, ServerId{2, 0}, ServerId{2, 3}}) {
    become(self, {{self.site, 1}, {self.site, 2}});
    EXPECT_EQ(why_not_ready(), "");
    status_.set_rules(kNewestRules - 1);
    EXPECT_TRUE(why_not_ready().starts_with("serves no client until")) << why_not_ready();
    status_.clear_peers();
    EXPECT_TRUE(why_not_ready().starts_with("hears no ")) << why_not_ready();
  }
}

TEST_F(ServerReport, QuarantineAndTheBacklogAreExported) {
  become({0, 0}, {{0, 1}, {0, 2}});
  EXPECT_TRUE(exports("\nsteward_quarantined 0\n"));
  status_.mutable_backlog()->set_executed(128);
  status_.mutable_backlog()->set_followed(200);
  status_.mutable_backlog()->set_bytes(5000);
  EXPECT_EQ(why_not_ready(), "belongs to a site that catches up");
  EXPECT_TRUE(exports("\nsteward_catching_up 1\n"));
  EXPECT_TRUE(exports("\nsteward_backlog_batches 72\n"));
  EXPECT_TRUE(exports("\nsteward_backlog_bytes 5000\n"));
  status_.mutable_quarantine()->set_needs_readmission(true);
  EXPECT_TRUE(exports("\nsteward_quarantined 1\n"));
  EXPECT_TRUE(exports("\nsteward_needs_readmission 1\n"));
}

TEST_F(ServerReport, AServerIsNotReadyBeforeTheFounding) {
  become({0, 0}, {{0, 1}, {0, 2}});
  EXPECT_TRUE(exports("\nsteward_awaits_founding 0\n"));
  status_.mutable_quarantine()->set_awaits_founding(true);
  EXPECT_TRUE(exports("\nsteward_awaits_founding 1\n"));
  EXPECT_TRUE(why_not_ready().ends_with(wire::kFoundingAdvice));
}

TEST_F(ServerReport, EachKindOfLostStateIsExported) {
  become({0, 0}, {});
  EXPECT_TRUE(exports("\nsteward_lost_state 0\n"));
  status_.set_site_silence(wire::SITE_LEARNS);
  EXPECT_TRUE(exports("\nsteward_lost_state 1\n"));
  become({0, 0}, {});
  status_.mutable_quarantine()->set_reason(wire::QUARANTINE_OUTVOTED);
  EXPECT_TRUE(exports("\nsteward_lost_state 1\n"));
  EXPECT_TRUE(exports("\nsteward_outvoted 1\n"));
}

TEST_F(ServerReport, AWaitIsExportedOnlyIfAStatementCanEndIt) {
  become({2, 0}, {});
  status_.set_site_silence(wire::SITE_ASKS);
  status_.mutable_wait()->add_sites(1);
  status_.mutable_wait()->add_servers(1);
  const std::string site = "steward_site_awaited{peer_site=\"b\"} ";
  const std::string peer = "steward_peer_awaited{" + about({2, 1}) + " ";
  EXPECT_TRUE(exports(site + "1"));
  EXPECT_TRUE(exports(peer + "1"));
  status_.mutable_wait()->add_sites(0);
  status_.mutable_wait()->add_servers(2);
  EXPECT_TRUE(exports(site + "0"));
  EXPECT_TRUE(exports(peer + "0"));
}

TEST_F(ServerReport, OnlyTrustedNodesCountInTheirSite) {
  become({2, 0}, {{2, 3}, {2, 4}, {2, 5}});
  EXPECT_EQ(why_not_ready(), "hears no quorum of its site");
  become({2, 3}, {{2, 4}, {2, 5}});
  EXPECT_EQ(why_not_ready(), "hears no trusted node");
  become({2, 3}, {{2, 1}});
  EXPECT_EQ(why_not_ready(), "");
}

TEST_F(ServerReport, AnotherSiteIsHeardThroughACorrectServer) {
  become({0, 0}, {{1, 0}});
  EXPECT_TRUE(exports("\nsteward_hears_site_quorum 0\n"));
  become({0, 0}, {{1, 0}, {1, 1}});
  EXPECT_TRUE(exports("\nsteward_hears_site_quorum 1\n"));
}

TEST_F(ServerReport, DescribesTheQuorumsOfAllSites) {
  become({0, 0}, {});
  EXPECT_TRUE(exports("steward_config_quorum{for_site=\"b\",for_role=\"server\"} 3\n"));
  EXPECT_TRUE(exports("steward_config_quorum{for_site=\"c\",for_role=\"executor\"} 2\n"));
  EXPECT_TRUE(exports("steward_config_witnesses{for_site=\"c\",for_role=\"executor\"} 2\n"));
  EXPECT_TRUE(exports("steward_config_witnesses{for_site=\"c\",for_role=\"trusted\"} 1\n"));
}

TEST_F(ServerReport, LabelsComeOnlyFromTheEpoch) {
  become({0, 0}, {{0, 1}});
  status_.mutable_peers(0)->add_differs("chosen by a peer");
  status_.add_evidence()->set_server(2);
  status_.add_evidence()->set_server(777);
  wire::Evidence& against_site = *status_.add_evidence();
  against_site.set_site(1);
  against_site.set_server(3);
  status_.mutable_fork()->add_sites(2);
  EXPECT_TRUE(exports("steward_evidence_against_server{" + about({0, 2}) + " 1\n"));
  EXPECT_TRUE(exports("steward_evidence_against_server{" + about({0, 3}) + " 0\n"));
  EXPECT_TRUE(exports("steward_evidence_against_site{peer_site=\"b\"} 1\n"));
  EXPECT_TRUE(exports("steward_site_state_differs{peer_site=\"b\"} 0\n"));
  EXPECT_TRUE(exports("steward_site_state_differs{peer_site=\"c\"} 1\n"));
  EXPECT_TRUE(exports("steward_peer_config_differs{" + about({0, 1}) + " 1\n"));
  EXPECT_FALSE(exports(".777"));
  EXPECT_FALSE(exports("chosen"));
}

TEST_F(ServerReport, CountsReplacementsFromZeroAndALinkForBothEnds) {
  become({1, 0}, {});
  EXPECT_FALSE(exports("steward_pace"));
  const auto count = [this](wire::Role role, SiteId site, ServerIndex peer, std::uint64_t times) {
    wire::SlowHolder& holder = *status_.mutable_pace()->add_replaced();
    holder.set_role(role);
    holder.set_site(site);
    holder.set_server(3);
    holder.set_peer(peer);
    holder.set_times(times);
  };
  count(wire::ROLE_LEADER, 1, 0, 1);
  count(wire::ROLE_LINK, 0, 1, 2);
  count(wire::ROLE_LINK, 2, 2, 3);
  count(wire::ROLE_LEADER_SITE, 0, 0, 4);
  for (const std::string& series :
       {R"("leader",)" + about({1, 3}) + " 1", R"("leader",)" + about({1, 0}) + " 0",
        R"("forwarder",)" + about({1, 3}) + " 5", R"("peer",)" + about({0, 1}) + " 2",
        R"("peer",)" + about({2, 2}) + " 3", std::string(R"("leader_site",peer_site="a"} 4)")}) {
    EXPECT_TRUE(exports("steward_pace_replacements_total{held_role=" + series + "\n")) << series;
  }
  EXPECT_FALSE(exports("peer=\"2.3\"")) << "an executor holds no role";
}

TEST_F(ServerReport, ExportsDebtsAndTheBeatInSeconds) {
  become({0, 0}, {});
  status_.mutable_pace()->set_beat_us(250'000);
  wire::RoleDebt& debt = *status_.mutable_pace()->add_debts();
  debt.set_role(wire::ROLE_LINK);
  debt.set_site(1);
  debt.set_debt_us(500'000);
  debt.set_budget_us(2'000'000);
  EXPECT_TRUE(exports("\nsteward_pace_beat_seconds 0.25\n"));
  EXPECT_TRUE(exports("steward_pace_debt_seconds{held_role=\"link\",peer_site=\"b\"} 0.5\n"));
  EXPECT_TRUE(exports("steward_pace_budget_seconds{held_role=\"link\",peer_site=\"b\"} 2\n"));
}

TEST_F(ServerReport, ServersAndTrustedNodesExportAPendingChange) {
  for (const ServerId self : {ServerId{0, 0}, ServerId{2, 0}}) {
    become(self, {});
    EXPECT_TRUE(exports("\nsteward_change_pending 0\n"));
    status_.set_change_is_pending(true);
    EXPECT_TRUE(exports("\nsteward_change_pending 1\n"));
    EXPECT_TRUE(exports("\nsteward_change_lacks_approval 0\n"));
    status_.set_change_lacks_approval(true);
    EXPECT_TRUE(exports("\nsteward_change_lacks_approval 1\n"));
  }
}

TEST_F(ServerReport, ListsTheEpochWithAllItsMembers) {
  epoch_.number = 3;
  metrics::Samples samples;
  add_epoch(epoch_, samples);
  EXPECT_EQ(samples.all().size(), 1U + 4 + 4 + 6);
  const std::string text = exposition(samples);
  EXPECT_NE(text.find("\nsteward_epoch 3\n"), std::string::npos);
  EXPECT_NE(text.find("steward_member_info{" + about({1, 2}) + " 1\n"), std::string::npos);
}

TEST_F(ServerReport, HasADigestOnlyIfTheStatusHas) {
  become({0, 0}, {});
  EXPECT_FALSE(exports("steward_state_digest"));
  status_.set_state_digest(std::string(32, '\xff'));
  EXPECT_TRUE(exports("\nsteward_state_digest 281474976710655\n"));
  EXPECT_FALSE(exports("steward_checkpoint_digest"));
  status_.set_checkpoint_sequence(128);
  status_.set_checkpoint_digest(std::string(5, '\0') + std::string(27, '\7'));
  EXPECT_TRUE(exports("\nsteward_checkpoint_sequence 128\n"));
  EXPECT_TRUE(exports("\nsteward_checkpoint_digest 7\n"));
}

}  // namespace
}  // namespace steward::monitor
