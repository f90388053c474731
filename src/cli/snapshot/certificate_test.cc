#include "cli/snapshot/certificate.h"

#include <gtest/gtest.h>

#include "protocol/site/testing/sites.h"

namespace steward::cli {
namespace {

bool are_enough(const ClusterConfig& config, std::initializer_list<ServerId> signers) {
  SnapshotCertificate certificate;
  for (const ServerId signer : signers) certificate.signatures[signer] = "signature";
  return has_enough_signers(config, certificate);
}

TEST(SnapshotCertificate, NeedsMoreServersOfOneSiteThanMayLie) {
  const auto config = site::testing::cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kPaxos);
  EXPECT_FALSE(are_enough(config, {{0, 0}, {1, 0}, {2, 0}}));
  EXPECT_TRUE(are_enough(config, {{1, 0}, {1, 3}}));
}

TEST(SnapshotCertificate, NeedsOneServerWhereServersOnlyCrash) {
  const auto config = site::testing::cluster(3, 3, LocalProtocol::kPaxos, WideProtocol::kPaxos);
  EXPECT_FALSE(are_enough(config, {}));
  EXPECT_TRUE(are_enough(config, {{2, 1}}));
}

TEST(SnapshotCertificate, NeedsMoreSitesThanMayLie) {
  const auto config = site::testing::cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft);
  EXPECT_FALSE(are_enough(config, {{0, 0}, {0, 1}, {0, 2}, {0, 3}, {1, 0}}));
  EXPECT_TRUE(are_enough(config, {{0, 0}, {0, 1}, {1, 0}, {1, 1}}));
}

}  // namespace
}  // namespace steward::cli
