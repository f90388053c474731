#include "cli/reconfigure/key_backups.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "crypto/key_files.h"
#include "crypto/secret.h"
#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::cli {
namespace {

class KeyBackups : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.bring_into_force(cluster_.with_replaced({0, 0}))); }
  void TearDown() override { std::filesystem::remove_all(root_); }

  // The secret file is empty, because nothing may read it.
  std::string make_folder(const std::string& name, epochs::ChangingCluster& cluster) const {
    std::string folder = root_ + "/" + name;
    std::filesystem::create_directories(folder);
    const epochs::Epoch& first = *cluster.chain().epochs().front();
    EXPECT_TRUE(crypto::write_cluster_keys(crypto::cluster_keys_path(folder),
                                           {first.config.name, *first.keys}));
    std::ofstream(crypto::server_key_path(folder)).close();
    return folder;
  }

  const std::string root_ = testing::TempDir() + to_hex(crypto::SecretBytes::random(8).view());
  epochs::ChangingCluster cluster_{1};
};

TEST_F(KeyBackups, OnlyFoldersOfThisClusterGetTheChain) {
  epochs::ChangingCluster other(1);
  const std::string ours = make_folder("host/var/lib/steward/server-0-1/keys", cluster_);
  const std::string theirs = make_folder("server-0-1", other);
  std::filesystem::create_directory_symlink(root_, root_ + "/cycle");
  EXPECT_FALSE(check_key_backups({theirs}, cluster_.chain()));
  EXPECT_TRUE(check_key_backups({root_}, cluster_.chain()));
  EXPECT_EQ(update_key_backups({root_}, {}, cluster_.chain()).folders, std::vector{ours});
  EXPECT_TRUE(std::filesystem::exists(ours + "/cluster.chain"));
  EXPECT_FALSE(std::filesystem::exists(theirs + "/cluster.chain"));
}

TEST_F(KeyBackups, AFailureIsReportedAndStopsNoOtherFolder) {
  std::filesystem::create_directory(make_folder("a", cluster_) + "/cluster.chain");
  const std::string intact = make_folder("b", cluster_);
  const UpdatedFolders updated = update_key_backups({root_ + "/gone"}, root_, cluster_.chain());
  EXPECT_EQ(updated.folders, std::vector{intact});
  EXPECT_EQ(updated.errors.size(), 2U);
}

TEST_F(KeyBackups, APathThroughASymbolicLinkLeadsToTheFolderThatWasChecked) {
  epochs::ChangingCluster other(1);
  const std::string ours = make_folder("volume/keys", cluster_);
  const std::string theirs = make_folder("keys", other);
  std::filesystem::create_directory(root_ + "/volume/conf");
  std::filesystem::create_directory_symlink(root_ + "/volume/conf", root_ + "/conf");
  const auto updated = update_key_backups({root_ + "/conf/../keys", ours}, {}, cluster_.chain());
  EXPECT_EQ(updated.folders.size(), 1U);
  EXPECT_TRUE(std::filesystem::exists(ours + "/cluster.chain"));
  EXPECT_FALSE(std::filesystem::exists(theirs + "/cluster.chain"));
}

TEST_F(KeyBackups, AChainFileThatCannotBeVerifiedIsReportedAndKept) {
  const std::string file = make_folder("a", cluster_) + "/cluster.chain";
  std::ofstream(file) << "other";
  const UpdatedFolders updated = update_key_backups({root_}, {}, cluster_.chain());
  EXPECT_TRUE(updated.folders.empty());
  EXPECT_EQ(updated.errors.size(), 1U);
  EXPECT_EQ(std::filesystem::file_size(file), 5U);
}

}  // namespace
}  // namespace steward::cli
