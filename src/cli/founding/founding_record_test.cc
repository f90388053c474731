#include "cli/founding/founding_record.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "crypto/secret.h"
#include "protocol/epochs/testing/changing_cluster.h"
#include "protocol/epochs/tickets.h"

namespace steward::cli {
namespace {

class FoundingRecords : public testing::Test {
 protected:
  void SetUp() override { std::filesystem::create_directories(files_.key_folder); }
  void TearDown() override { std::filesystem::remove_all(root_); }

  Result<std::string> save(epochs::ChangingCluster& cluster) const {
    wire::Founding list;
    for (const epochs::Member& voter : cluster.now().members())
      *list.add_tickets() = epochs::make_ticket(voter.key, 1, 2);
    const Bytes statement = wire::founding_statement(cluster.chain().cluster_id(), list.tickets());
    for (const wire::Ticket& ticket : list.tickets())
      list.add_signatures(cluster.signer(ticket.key()).sign(statement));
    return save_founding_record(files_, cluster.chain(), list);
  }
  // The path of the record, "none" or "error".
  std::string look_up(epochs::ChangingCluster& cluster) const {
    const auto record = load_founding_record(files_, cluster.chain());
    if (!record) return "error";
    return record->value_or(FoundingRecord{"none", {}}).path;
  }

  const std::string root_ = testing::TempDir() + to_hex(crypto::SecretBytes::random(8).view());
  const process::ChainFiles files_{root_ + "/cluster.toml", root_ + "/keys"};
  const std::string beside_ = root_ + "/cluster.founded";
  const std::string in_folder_ = root_ + "/keys/cluster.founded";
  epochs::ChangingCluster cluster_{1};
};

TEST_F(FoundingRecords, EitherFolderIsEnough) {
  EXPECT_EQ(look_up(cluster_), "none");
  std::ofstream(beside_ + ".new") << "left by a crash";
  ASSERT_TRUE(save(cluster_));
  EXPECT_EQ(look_up(cluster_), beside_);
  std::filesystem::remove(beside_);
  EXPECT_EQ(look_up(cluster_), in_folder_);
}

TEST_F(FoundingRecords, TheRecordOfAnotherClusterIsIgnoredAndKept) {
  epochs::ChangingCluster other(1);
  ASSERT_TRUE(save(other));
  EXPECT_EQ(look_up(cluster_), "none");
  EXPECT_FALSE(save(cluster_));
  std::filesystem::remove(in_folder_);
  ASSERT_TRUE(save(cluster_));
  EXPECT_EQ(look_up(cluster_), in_folder_);
  EXPECT_EQ(look_up(other), beside_);
}

TEST_F(FoundingRecords, ADamagedRecordIsNeverTakenForNone) {
  ASSERT_TRUE(save(cluster_));
  std::filesystem::resize_file(beside_, 0);
  EXPECT_EQ(look_up(cluster_), in_folder_);
  std::filesystem::remove(beside_);
  for (auto size = std::filesystem::file_size(in_folder_); size-- > 0;) {
    std::filesystem::resize_file(in_folder_, size);
    ASSERT_EQ(look_up(cluster_), "error") << size;
  }
}

}  // namespace
}  // namespace steward::cli
