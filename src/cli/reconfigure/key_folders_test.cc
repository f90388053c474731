#include "cli/reconfigure/key_folders.h"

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

class KeyFolders : public testing::Test {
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

TEST_F(KeyFolders, OnlyFoldersOfThisClusterGetTheChain) {
  epochs::ChangingCluster other(1);
  const std::string ours = make_folder("server-0-0", cluster_);
  const std::string theirs = make_folder("server-0-1", other);
  EXPECT_EQ(save_chain_in_key_folders(root_, cluster_.chain()).folders, std::vector{ours});
  EXPECT_TRUE(std::filesystem::exists(ours + "/cluster.chain"));
  EXPECT_FALSE(std::filesystem::exists(theirs + "/cluster.chain"));
}

TEST_F(KeyFolders, AFailureIsReportedAndStopsNoOtherFolder) {
  std::filesystem::create_directory(make_folder("a", cluster_) + "/cluster.chain");
  const std::string intact = make_folder("b", cluster_);
  const UpdatedFolders updated = save_chain_in_key_folders(root_, cluster_.chain());
  EXPECT_EQ(updated.folders, std::vector{intact});
  EXPECT_EQ(updated.errors.size(), 1U);
}

TEST_F(KeyFolders, AChainFileThatCannotBeVerifiedIsReportedAndKept) {
  const std::string file = make_folder("a", cluster_) + "/cluster.chain";
  std::ofstream(file) << "other";
  const UpdatedFolders updated = save_chain_in_key_folders(root_, cluster_.chain());
  EXPECT_TRUE(updated.folders.empty());
  EXPECT_EQ(updated.errors.size(), 1U);
  EXPECT_EQ(std::filesystem::file_size(file), 5U);
}

}  // namespace
}  // namespace steward::cli
