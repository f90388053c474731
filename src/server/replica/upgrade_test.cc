#include "server/replica/upgrade.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "common/features.h"
#include "protocol/site/testing/sites.h"
#include "storage/testing/memory_store.h"

namespace steward::replica {
namespace {

class StoreWithMarker : public storage::testing::MemoryStore {
 public:
  std::uint32_t required_rules() const override { return marker; }
  std::uint32_t marker = kNewestRules - 1;
};

class UpgradeTest : public ::testing::Test {
 protected:
  void start(std::uint32_t sites, std::uint32_t servers, bool is_held_back = false) {
    const LocalProtocol local = servers == 1 ? LocalProtocol::kSingle : LocalProtocol::kPbft;
    epoch_.cluster = site::testing::cluster(sites, servers, local, WideProtocol::kPaxos);
    epoch_.keys = keys_;
    upgrade_.emplace(epoch_, is_held_back, box_);
    upgrade_->open(store_);
    upgrade_->start();
  }
  bool has_marked() { return std::exchange(box_.output().marks_store, false); }

  const Rules old_{kNewestRules - 1};
  std::shared_ptr<crypto::KeyDirectory> keys_ = [this] {
    auto keys = std::make_shared<crypto::KeyDirectory>();
    keys->rules = old_.number();
    return keys;
  }();
  StoreWithMarker store_;
  ordering::EpochConfig epoch_;
  step::Outbox box_{{0, 0}, 4};
  std::optional<Upgrade> upgrade_;
};

TEST_F(UpgradeTest, HearsNobodyAndRaisesNothingUntilItHasMetAQuorum) {
  start(3, 4);
  for (const ServerId from : {ServerId{0, 1}, {0, 1}, {1, 0}, {1, 1}, {2, 3}}) {
    EXPECT_FALSE(upgrade_->admits(from));
  }
  EXPECT_TRUE(upgrade_->admits({0, 0}));
  EXPECT_FALSE(has_marked());
  EXPECT_FALSE(upgrade_->owes_raise(old_));
  EXPECT_TRUE(upgrade_->admits({0, 2}));
  EXPECT_TRUE(has_marked());
  EXPECT_TRUE(upgrade_->owes_raise(old_));
  EXPECT_FALSE(upgrade_->owes_raise(Rules::newest()));
  EXPECT_TRUE(upgrade_->admits({2, 0}));
  EXPECT_FALSE(has_marked());
}

TEST_F(UpgradeTest, TheQuorumMayBeThatOfAnotherSite) {
  start(3, 4);
  EXPECT_FALSE(upgrade_->admits({1, 0}));
  EXPECT_FALSE(upgrade_->admits({1, 1}));
  EXPECT_TRUE(upgrade_->admits({1, 3}));
  EXPECT_TRUE(has_marked());
}

TEST_F(UpgradeTest, ASiteOfOneServerWaitsForAnotherUnlessThereIsNone) {
  start(3, 1);
  EXPECT_FALSE(has_marked());
  EXPECT_TRUE(upgrade_->admits({2, 0}));
  EXPECT_TRUE(has_marked());
  start(1, 1);
  EXPECT_TRUE(has_marked());
}

TEST_F(UpgradeTest, AMarkedStoreWaitsForNobody) {
  store_.marker = kNewestRules;
  start(1, 4);
  EXPECT_TRUE(upgrade_->owes_raise(old_));
  EXPECT_FALSE(upgrade_->serves(old_));
  EXPECT_TRUE(upgrade_->serves(Rules::newest()));
}

TEST_F(UpgradeTest, ATestCanHoldItBack) {
  start(1, 4, /*is_held_back=*/true);
  for (const ServerIndex from : {1U, 2U, 3U}) EXPECT_TRUE(upgrade_->admits({0, from}));
  EXPECT_FALSE(has_marked());
  EXPECT_TRUE(upgrade_->serves(old_));
  EXPECT_FALSE(upgrade_->owes_raise(old_));
}

}  // namespace
}  // namespace steward::replica
