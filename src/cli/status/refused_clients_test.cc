#include "cli/status/refused_clients.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "cli/status/testing/connected_sites.h"

namespace steward::cli {
namespace {

class RefusedClientsStatus : public ::testing::Test, public ConnectedSites {
 protected:
  void refuse(ServerId id, const std::string& client, wire::ConnectionLimit limit) {
    wire::RefusedClients& refused = *statuses.at(id).add_refused_clients();
    refused.set_client(client);
    refused.set_held(90 + id.server);
    refused.mutable_refusal()->set_limit(limit);
    refused.mutable_refusal()->set_connections(100);
  }

  std::vector<std::string> lines() const {
    epochs::Epoch epoch = epoch_of(config);
    auto keys = std::make_shared<crypto::KeyDirectory>(*epoch.keys);
    keys->client_names = {"shop", "mail"};
    epoch.keys = keys;
    return texts_of(find_refused_clients(epoch, statuses));
  }
};

TEST_F(RefusedClientsStatus, ServersThatSayTheSameShareALine) {
  EXPECT_TRUE(lines().empty());
  refuse({0, 1}, "shop", wire::LIMIT_CLIENTS);
  refuse({0, 2}, "shop", wire::LIMIT_CLIENTS);
  EXPECT_EQ(lines(), std::vector{named(
                         "<0.1> and <0.2> have no room for further connections of client 'shop' "
                         "(91 are open): a server accepts at most 100 connections of clients; stop "
                         "some gateways or programs, or let applications share a gateway")});
}

TEST_F(RefusedClientsStatus, NamesTheLimitOnOpenFilesAndTheLargestKey) {
  refuse({0, 1}, "mail", wire::LIMIT_OPEN_FILES);
  refuse({0, 1}, "shop", wire::LIMIT_OPEN_FILES);
  ASSERT_EQ(lines().size(), 1U);
  EXPECT_NE(lines()[0].find("of client 'mail' and others"), std::string::npos);
  EXPECT_TRUE(says("ulimit -n"));
  EXPECT_TRUE(health().healthy);
}

TEST_F(RefusedClientsStatus, AFaultyServerCannotChooseTheWords) {
  // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): a peer can send any number.
  refuse({1, 0}, "\x1b[J\nThe cluster works.", static_cast<wire::ConnectionLimit>(77));
  EXPECT_TRUE(says("server <1.0> has no room for further connections of a client (90 are open)"));
}

}  // namespace
}  // namespace steward::cli
