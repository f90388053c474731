// Bits flip in the initial state of an epoch, before the epoch has a checkpoint.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reconfiguration.h"
#include "storage/records/node.h"
#include "stored_keys.h"

namespace steward::sim {
namespace {

class InitialState : public StoredKeys, public testing::WithParamInterface<NamedCluster> {
 protected:
  static constexpr int kKeys = 500;

  void SetUp() override {
    config_ = GetParam().config;
    config_.ordering.checkpoint_interval = config_.ordering.wide_checkpoint_interval = 64;
    world_ = *World::make(config_, {});
    world_->reconfigurer();
    world_->run_for(1s);
    fill(0, kKeys);
    change("first");
  }

  void change(const std::string& client) {
    const std::uint32_t before = world_->chain().current().number;
    world_->reconfigurer().change(adding_client(client));
    for (int i = 0; i < 600 && !world_->reconfigurer().is_idle(); ++i) world_->run_for(50ms);
    world_->run_for(1s);
    ASSERT_EQ(world_->chain().current().number, before + 1);
  }

  std::vector<ServerId> holders() const {
    std::vector<ServerId> all;
    const SiteConfig& site = config_.sites[0];
    for (ServerIndex i = site.first_holder(); i < site.members(); ++i) all.push_back({0, i});
    return all;
  }

  // Each holder loses another quarter of the records.
  void damage_all_holders() {
    std::size_t quarter = 0;
    for (const ServerId id : holders()) {
      const state::StoredRecords records = stored(id);
      const auto root = records.forest().try_read(records.trees().at(0)->root.link, {},
                                                  records::Forest::Use::kOnce);
      world_->machine(id).rot(root->links.at(quarter++), random_);
    }
  }

  // An empty answer means that none has come.
  Bytes read_all() {
    std::vector<Bytes> words = {"MGET"};
    for (int key = 0; key < kKeys; ++key) words.push_back("filled" + std::to_string(key));
    answer_.clear();
    world_->clients(0).submit(payload_of(words),
                              [this](const Result<Bytes>& result) { answer_ = result.value(); });
    for (int i = 0; i < 600 && answer_.empty(); ++i) world_->run_for(100ms);
    return answer_;
  }

  Bytes answer_;
};

TEST_P(InitialState, IsRepairedWhenAnUpdateMeetsOtherDamageOnEveryHolder) {
  const Bytes values = read_all();
  ASSERT_FALSE(values.empty());
  for (const ServerId id : holders()) world_->inject(Crash{id});
  damage_all_holders();
  for (const ServerId id : holders()) world_->inject(Restart{id});
  EXPECT_EQ(read_all(), values);
  rest();
  for (const ServerId id : holders()) EXPECT_GT(health(id).repaired_bytes, 0U) << to_string(id);
}

TEST_P(InitialState, IsScrubbedAndRepairedWithoutAnyUpdate) {
  damage_all_holders();
  world_->run_for(10s);
  for (const ServerId id : holders()) {
    EXPECT_FALSE(world_->machine(id).is_rotten()) << to_string(id);
    EXPECT_GT(health(id).repaired_bytes, 0U) << to_string(id);
  }
  rest();
}

TEST_P(InitialState, KeepsItsDamageRepairableAcrossAnotherChange) {
  const Bytes values = read_all();
  damage_all_holders();
  change("second");
  EXPECT_EQ(read_all(), values);
  rest();
}

class OlderState : public InitialState {};

TEST_P(OlderState, OfAnAbsentServerSuppliesARangeThatAllOthersHaveLost) {
  for (int i = 0; i < 70; ++i) submit({"SET", "other", std::to_string(i)});
  const Bytes values = read_all();
  world_->inject(Crash{{0, 2}});
  change("second");
  for (const ServerId id : {ServerId{0, 0}, ServerId{0, 1}}) {
    world_->inject(Crash{id});
    const auto leaves = leaves_with(world_->machine(id).disk(), "filled77");
    ASSERT_FALSE(leaves.empty());
    for (const records::Link& leaf : leaves) world_->machine(id).rot(leaf, random_);
  }
  for (const ServerId id : {ServerId{0, 0}, ServerId{0, 1}}) world_->inject(Restart{id});
  world_->run_for(1s);
  world_->inject(DeclareGone{0, 2});
  submit({"GET", "filled77"});
  world_->run_for(5s);
  ASSERT_TRUE(server({0, 0}).waits_for_repair());
  world_->inject(Restart{{0, 2}});
  EXPECT_EQ(read_all(), values);
  rest();
}

INSTANTIATE_TEST_SUITE_P(Clusters, OlderState,
                         testing::Values(NamedCluster{"Paxos",
                                                      test_cluster(1, 3, LocalProtocol::kPaxos)}),
                         [](const auto& one) { return one.param.name; });

INSTANTIATE_TEST_SUITE_P(
    Clusters, InitialState,
    testing::Values(NamedCluster{"Pbft", test_cluster(1, 4)},
                    NamedCluster{"Trusted", test_cluster(1, 3, LocalProtocol::kTrusted)},
                    NamedCluster{"Steward",
                                 test_cluster(1, 4, LocalProtocol::kPbft, WideProtocol::kSteward)}),
    [](const auto& one) { return one.param.name; });

}  // namespace
}  // namespace steward::sim
