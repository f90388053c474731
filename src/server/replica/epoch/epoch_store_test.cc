#include "server/replica/epoch/epoch_store.h"

#include <gtest/gtest.h>

#include "protocol/epochs/testing/changing_cluster.h"
#include "server/replica/epoch/store_admission.h"
#include "server/replica/testing/founded_store.h"
#include "server/state/page_keys.h"
#include "server/step/store_layout.h"
#include "storage/testing/memory_store.h"

namespace steward::replica {
namespace {

class EpochStore : public ::testing::Test {
 protected:
  // The store holds a log, and a snapshot at position 4.
  EpochStore() {
    wire::ExecutionPage execution;
    execution.set_sequence(4);
    storage::WriteBatch batch;
    batch.puts.emplace_back(step::layout::record_key(5, 1), "a vote");
    batch.puts.emplace_back(step::layout::page_key(state::kExecutionPage),
                            execution.SerializeAsString());
    step::layout::put_marker(4, crypto::sha256("snapshot"), 0, batch);
    write(batch);
    memory_ = *testing::skip_founding(store_);
  }

  void write(const storage::WriteBatch& batch) { EXPECT_TRUE(store_.write(batch, true)); }
  void replace(ServerId server) {
    EXPECT_TRUE(cluster_.bring_into_force(cluster_.with_replaced(server)));
  }
  Result<epochs::Chain> prepare(const epochs::Chain& known) {
    return prepare_store(store_, known, self_, /*nonce=*/1, memory_);
  }
  std::uint32_t enter(const epochs::Chain& known) {
    return prepare(known).value().current().number;
  }
  step::layout::Stored stored() const { return step::layout::load(store_).value(); }
  std::uint32_t epoch() const { return epoch_of_store(store_, first_).value().current().number; }

  epochs::ChangingCluster cluster_{1};
  const epochs::Chain first_ = cluster_.chain();
  const Bytes self_ = cluster_.now().member({0, 0}).key;
  storage::testing::MemoryStore store_;
  ProcessMemory memory_;
};

TEST_F(EpochStore, StaysAsItIsWithoutAChange) {
  const auto before = store_.pairs;
  EXPECT_EQ(enter(first_), 0U);
  EXPECT_EQ(store_.pairs, before);
}

TEST_F(EpochStore, EntersTheEpochOfAStoredLinkOnceAndKeepsItsNewestState) {
  replace({0, 1});
  storage::WriteBatch batch;
  put_links(cluster_.chain(), 0, batch);
  write(batch);
  EXPECT_EQ(epoch(), 0U);

  EXPECT_EQ(enter(first_), 1U);
  EXPECT_EQ(epoch(), 1U);
  EXPECT_TRUE(stored().records.empty());
  EXPECT_EQ(stored().snapshot, 0U);
  EXPECT_EQ(stored().passed.count(4), 1U);

  store_.pairs[step::layout::record_key(1, 1)] = "a vote of the new epoch";
  EXPECT_EQ(enter(cluster_.chain()), 1U);
  EXPECT_EQ(stored().records.size(), 1U);
}

TEST_F(EpochStore, SkipsTheEpochsThatItHasMissed) {
  for (ServerIndex index = 1; index < 4; ++index) replace({0, index});
  EXPECT_EQ(enter(cluster_.chain()), 3U);
  EXPECT_EQ(epoch(), 3U);
}

TEST_F(EpochStore, OfARemovedServerKeepsItsData) {
  replace({0, 0});
  EXPECT_EQ(enter(cluster_.chain()), 1U);
  EXPECT_EQ(epoch(), 0U);
  EXPECT_EQ(stored().records.size(), 1U);
}

TEST_F(EpochStore, RefusesAnEpochOfAnUnknownVersionAndStaysAsItIs) {
  wire::Configuration next = cluster_.with_replaced({0, 1});
  next.set_cluster_file("# cluster version 1000\n" + next.cluster_file());
  ASSERT_TRUE(cluster_.bring_into_force(next));
  const auto before = store_.pairs;
  const auto entered = prepare(cluster_.chain());
  ASSERT_FALSE(entered);
  EXPECT_TRUE(entered.error().message.starts_with("the cluster has version 1000"));
  EXPECT_EQ(store_.pairs, before);
}

TEST_F(EpochStore, RefusesAChainFileThatDisagreesWithIt) {
  const wire::SignedChange change = cluster_.sign(cluster_.with_replaced({0, 1}));
  epochs::Chain other = first_;
  ASSERT_TRUE(other.append(cluster_.link(change, cluster_.members_around(change), "other")));
  replace({0, 1});
  EXPECT_EQ(enter(cluster_.chain()), 1U);
  EXPECT_FALSE(prepare(other));
}

}  // namespace
}  // namespace steward::replica
