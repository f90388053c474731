#include "server/runtime/store_claim.h"

#include <gtest/gtest.h>

#include "storage/testing/memory_store.h"

namespace steward::runtime {
namespace {

class StoreClaim : public ::testing::Test {
 protected:
  StoreClaim() {
    config_.sites.resize(3);
    for (SiteConfig& site : config_.sites) site.servers.resize(4);
  }

  // Empty when it may go on.
  std::string open(const Bytes& cluster, ServerId self) {
    const Status status = claim_store(store_, "data", config_, cluster, self);
    if (status) return "";
    EXPECT_EQ(status.error().code, ErrorCode::kBadInput);
    return status.error().message;
  }

  ClusterConfig config_;
  storage::testing::MemoryStore store_;
};

TEST_F(StoreClaim, IsOfOneServerOfOneCluster) {
  EXPECT_EQ(open("one", {1, 2}), "");
  EXPECT_EQ(open("one", {1, 2}), "");
  EXPECT_NE(open("one", {1, 0}).find("is that of server 1.2, and this is 1.0"), std::string::npos);
  EXPECT_NE(open("two", {1, 2}).find("is that of cluster"), std::string::npos);
}

TEST_F(StoreClaim, NamesTheSettingThatWasChanged) {
  config_.ordering.checkpoint_interval = 16;
  EXPECT_EQ(open("one", {1, 2}), "");
  config_.ordering.checkpoint_interval = 128;
  EXPECT_NE(open("one", {1, 2})
                .find("checkpoint_interval = 16, and the cluster file now makes that "
                      "128"),
            std::string::npos);
  config_.ordering.checkpoint_interval = 16;
  config_.sites[2].servers.resize(7);
  EXPECT_NE(open("one", {1, 2}).find("4 servers"), std::string::npos);
}

TEST_F(StoreClaim, KeepsWhatTheFirstReleaseDidNot) {
  config_.accountability.enabled = true;
  config_.accountability.memory_bytes = 64 << 20;
  EXPECT_EQ(open("one", {1, 2}), "");
  store_.pairs.erase("a");  // as that one left it
  EXPECT_EQ(open("one", {1, 2}), "");
  config_.accountability.memory_bytes = 32 << 20;
  EXPECT_NE(open("one", {1, 2}).find("accountability_memory = 67108864B"), std::string::npos);
}

TEST_F(StoreClaim, LetsAServerMoveAndBeTuned) {
  EXPECT_EQ(open("one", {1, 2}), "");
  config_.sites[1].servers[2] = {"10.0.0.7", 7000};
  config_.sites[1].gateway_port = 6379;
  config_.timeouts.retransmit = 1s;
  config_.ordering.transfer_rate_bits_per_s = 0;
  EXPECT_EQ(open("one", {1, 2}), "");
}

}  // namespace
}  // namespace steward::runtime
