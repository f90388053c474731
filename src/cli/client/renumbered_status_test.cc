#include "cli/client/renumbered_status.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <vector>

#include "cli/status/testing/connected_sites.h"

namespace steward::cli {
namespace {

// Epoch 1 has removed server 0.1 of five, so 0.2 is now 0.1, and so on.
class RenumberedStatus : public testing::Test, protected ConnectedSites {
 protected:
  RenumberedStatus() {
    config.sites[0].servers.resize(5);
    chain_ = {std::make_shared<epochs::Epoch>(epoch_of(config)),
              std::make_shared<epochs::Epoch>(without_server(epoch_of(config), {0, 1}))};
  }

  // The status of server 0.0, which makes every kind of claim about this server of its site.
  wire::StatusReply claims_about(ServerIndex server, std::uint32_t epoch) const {
    wire::StatusReply status;
    status.set_epoch(epoch);
    status.add_peers()->set_server(server);
    status.add_evidence()->set_server(server);
    status.mutable_wait()->add_servers(server);
    status.add_links()->set_forwarder(server);
    status.mutable_pace()->add_replaced()->set_server(server);
    renumber_status(chain_, {0, 0}, status);
    return status;
  }

  std::vector<epochs::EpochPtr> chain_;
};

TEST_F(RenumberedStatus, AClaimFollowsItsMachine) {
  for (const std::uint32_t epoch : {0U, 1U}) {
    const wire::StatusReply status = claims_about(4 - epoch, epoch);
    EXPECT_EQ(status.peers().at(0).server(), 3U);
    EXPECT_EQ(status.evidence().at(0).server(), 3U);
    EXPECT_EQ(status.wait().servers().at(0), 3U);
    EXPECT_EQ(status.has_pace(), epoch == 1);
    EXPECT_EQ(status.links().empty(), epoch == 0);
  }
}

TEST_F(RenumberedStatus, NobodyInheritsAClaimAboutARemovedOrUnknownServer) {
  for (const auto& status : {claims_about(1, 0), claims_about(77, 0), claims_about(1, 2)}) {
    EXPECT_TRUE(status.peers().empty());
    EXPECT_TRUE(status.evidence().empty());
    EXPECT_TRUE(status.wait().servers().empty());
  }
}

TEST_F(RenumberedStatus, ClaimsAboutSitesFollowThemToo) {
  epochs::Epoch next = *chain_[1];
  auto keys = std::make_shared<crypto::KeyDirectory>(*next.keys);
  keys->sites.erase(keys->sites.begin() + 1);
  next.config.sites.erase(next.config.sites.begin() + 1);
  next.keys = keys;
  chain_[1] = std::make_shared<epochs::Epoch>(next);
  for (const SiteId site : {1U, 2U}) {
    wire::StatusReply status;
    status.add_evidence()->set_site(site);
    status.mutable_wait()->add_sites(site);
    status.mutable_fork()->add_sites(site);
    renumber_status(chain_, {0, 0}, status);
    std::vector<SiteId> sites(status.wait().sites().begin(), status.wait().sites().end());
    sites.insert(sites.end(), status.fork().sites().begin(), status.fork().sites().end());
    for (const wire::Evidence& evidence : status.evidence()) sites.push_back(evidence.site());
    EXPECT_EQ(sites, std::vector<SiteId>(site == 2 ? 3 : 0, 1));
  }
}

}  // namespace
}  // namespace steward::cli
