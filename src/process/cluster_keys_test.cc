#include "process/cluster_keys.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "crypto/keygen.h"

namespace steward::process {
namespace {

ClusterConfig cluster(LocalProtocol protocol) {
  SiteConfig site;
  site.name = "amsterdam";
  site.protocol = protocol;
  site.faults = 1;
  site.servers.resize(4);
  ClusterConfig config;
  config.name = "test";
  config.sites = {site};
  return config;
}

// With them one server of a site could sign for it.
TEST(ClusterKeys, MadeForServersThatDoNotLieAreRefusedWhereTheyMay) {
  const std::string directory = testing::TempDir() + "/steward-cluster-keys";
  std::filesystem::remove_all(directory);
  crypto::ClusterKeySpec spec;
  spec.cluster = "test";
  spec.sites.resize(1);
  spec.sites[0].scheme = "ed25519-multi";
  spec.sites[0].servers = 4;
  spec.sites[0].threshold = 1;
  ASSERT_TRUE(crypto::generate_cluster_keys(spec, directory));
  EXPECT_TRUE(load_keys_of(cluster(LocalProtocol::kPaxos), directory));
  const auto refused = load_keys_of(cluster(LocalProtocol::kPbft), directory);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message.find("1 of its servers could sign"), std::string::npos);
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace steward::process
