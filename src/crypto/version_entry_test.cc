#include "crypto/version_entry.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "crypto/key_files.h"
#include "crypto/keygen.h"

namespace steward::crypto {
namespace {

class VersionEntry : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(base_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(base_); }

  ClusterKeys generate(std::uint32_t version, const std::string& last_client = "operator") {
    const ClusterKeySpec spec{"demo", {{"plain", 1, 1, 0}}, {"gateway"}, {last_client}, version};
    EXPECT_TRUE(generate_cluster_keys(spec, base_));
    return load_cluster_keys(cluster_keys_path(base_)).value();
  }
  static std::string text_of(const std::string& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
  }
  std::string server_key() const { return text_of(server_key_path(server_folder(base_, {0, 0}))); }

  std::string base_ = ::testing::TempDir() + "/steward-keys-" + std::string(6, 'X');
};

TEST_F(VersionEntry, ShowsRelease03AClientInPlaceOfTheVersionAndKeepsItsServersOut) {
  const ClusterKeys cluster = generate(8);
  EXPECT_EQ(cluster.directory.rules, 8U);
  EXPECT_EQ(cluster.directory.clients.size(), 2U);
  EXPECT_TRUE(load_server_keys(server_folder(base_, {0, 0}), cluster, {}));
  EXPECT_TRUE(text_of(cluster_keys_path(base_)).find("\"rules\": 7") != std::string::npos);
  EXPECT_TRUE(server_key().find("steward server key 3") != std::string::npos);

  const KeyDirectory listed = with_version_entry(cluster.directory);
  EXPECT_EQ(listed.rules, 7U);
  EXPECT_EQ(listed.client_names.back(), "cluster-version-8");
  EXPECT_EQ(listed.cluster_id(), cluster.directory.cluster_id());
}

TEST_F(VersionEntry, IsCoveredByTheClusterId) {
  (void)generate(8);
  const std::string path = cluster_keys_path(base_);
  std::string text = text_of(path);
  text.replace(text.find("version-8"), 9, "version-9");
  std::ofstream(path) << text;
  EXPECT_FALSE(load_cluster_keys(path));
}

TEST_F(VersionEntry, OfALaterReleaseDoesNotStopAClient) {
  const ClusterKeys cluster = generate(kNewestRules + 1);
  EXPECT_EQ(cluster.directory.rules, kNewestRules + 1);
  EXPECT_TRUE(load_client_key(client_folder(base_, "gateway"), cluster, {}));
}

TEST_F(VersionEntry, IsAbsentAtVersion7EvenIfAClientHasItsName) {
  const ClusterKeys cluster = generate(7, "cluster-version-8");
  EXPECT_EQ(cluster.directory.rules, 7U);
  EXPECT_EQ(cluster.directory.clients.size(), 2U);
  EXPECT_TRUE(server_key().find("steward server key 2") != std::string::npos);
}

}  // namespace
}  // namespace steward::crypto
