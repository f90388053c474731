#include "server/replica/epoch/epoch_store.h"

#include <gtest/gtest.h>

#include "protocol/epochs/testing/changing_cluster.h"
#include "server/replica/epoch/start_conditions.h"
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
  }

  void write(const storage::WriteBatch& batch) { EXPECT_TRUE(store_.write(batch, true)); }
  void replace(ServerId server) {
    EXPECT_TRUE(cluster_.bring_into_force(cluster_.with_replaced(server)));
  }
  void become_sure() {
    storage::WriteBatch batch;
    step::layout::put_own_life({}, batch);
    write(batch);
  }
  void witness(std::uint32_t number, BytesView change_digest) {
    storage::WriteBatch batch;
    put_witnessed(number, change_digest, batch);
    write(batch);
  }
  void witness_last_change() {
    witness(cluster_.now().number - 1, cluster_.now().link.end().change_digest());
  }
  std::uint32_t enter(const epochs::Chain& known) {
    return enter_newest_epoch(store_, known, self_).value().current().number;
  }
  step::layout::Stored stored() const { return step::layout::load(store_).value(); }
  std::uint32_t epoch() const { return epoch_of_store(store_, first_).value().current().number; }

  epochs::ChangingCluster cluster_{1};
  const epochs::Chain first_ = cluster_.chain();
  const Bytes self_ = cluster_.now().member({0, 0}).key;
  storage::testing::MemoryStore store_;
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

TEST_F(EpochStore, AServerThatHasForgottenStillDoubtsItself) {
  wire::OwnLife life;
  life.set_amnesiac(true);
  storage::WriteBatch batch;
  step::layout::put_own_life(life, batch);
  write(batch);
  replace({0, 1});
  witness_last_change();
  EXPECT_EQ(enter(cluster_.chain()), 1U);
  EXPECT_FALSE(stored().own_life);
}

TEST_F(EpochStore, StaysInDoubtUntilItHasWitnessedAChangeThatCameIntoForce) {
  become_sure();
  witness(0, "a change that was withdrawn");
  replace({0, 1});
  EXPECT_EQ(enter(cluster_.chain()), 1U);
  EXPECT_FALSE(stored().own_life);

  become_sure();
  replace({0, 1});
  witness_last_change();
  EXPECT_EQ(enter(cluster_.chain()), 2U);
  EXPECT_TRUE(stored().own_life);

  replace({0, 1});  // It misses this one.
  EXPECT_EQ(enter(cluster_.chain()), 3U);
  EXPECT_TRUE(stored().own_life);
}

TEST(FreedStore, CountsAsAWitnessWhileTheVotersStayTheSame) {
  epochs::ChangingCluster cluster(3);
  const auto is_sure = [&cluster](bool is_copy) {
    storage::testing::MemoryStore store;
    storage::WriteBatch batch;
    step::layout::put_own_life({}, batch);
    step::layout::put_quarantine(wire::Quarantine(), batch);
    EXPECT_TRUE(store.write(batch, true));
    EXPECT_TRUE(
        StartConditions(is_copy).enter(store, cluster.chain(), cluster.now().member({0, 0}).key));
    return !step::layout::load(store).value().is_blank();
  };
  epochs::Draft draft(cluster.now());
  draft.config().epoch_recovery = true;
  ASSERT_TRUE(cluster.bring_into_force(draft.finish(epochs::ChangingCluster::site_key).value()));
  EXPECT_TRUE(is_sure(false));
  EXPECT_FALSE(is_sure(true));
  ASSERT_TRUE(cluster.bring_into_force(cluster.with_replaced({1, 1})));
  EXPECT_FALSE(is_sure(false));
}

TEST_F(EpochStore, ARestoreIsDeclaredUntilAServerHasStarted) {
  StartConditions conditions(/*is_restored=*/true);
  Server::Options options;
  for (const bool is_declared : {true, true, false}) {
    if (!is_declared) conditions.on_started();
    ASSERT_TRUE(conditions.enter(store_, first_, self_));
    conditions.apply_to(options);
    EXPECT_EQ(options.restored, is_declared);
  }
}

TEST_F(EpochStore, ABackupThatEndsItsWaitInAnOldEpochIsInDoubtInTheNewest) {
  replace({0, 1});
  witness_last_change();
  StartConditions conditions(/*is_restored=*/true);
  ASSERT_TRUE(conditions.enter(store_, cluster_.chain(), self_));
  conditions.on_started();
  become_sure();
  replace({0, 1});
  ASSERT_TRUE(conditions.enter(store_, cluster_.chain(), self_));
  EXPECT_FALSE(stored().own_life);
}

TEST_F(EpochStore, RecoveryIsStrictUntilTheProcessHasEndedItsWait) {
  ClusterConfig config = first_.current().config;
  config.strict_recovery = true;
  const epochs::Chain strict(config, first_.current().keys);
  StartConditions conditions;
  const auto is_strict = [&] {
    EXPECT_TRUE(conditions.enter(store_, strict, self_));
    Server::Options options;
    options.config = config;
    conditions.apply_to(options);
    return options.config.strict_recovery;
  };
  become_sure();
  EXPECT_TRUE(is_strict());
  conditions.on_started();
  storage::WriteBatch batch;
  step::layout::put_start({}, batch);
  write(batch);
  EXPECT_TRUE(is_strict());
  step::layout::erase_start(batch);
  write(batch);
  EXPECT_FALSE(is_strict());
}

TEST_F(EpochStore, RefusesAnEpochOfAnUnknownVersionAndStaysAsItIs) {
  wire::Configuration next = cluster_.with_replaced({0, 1});
  next.set_cluster_file("# cluster version 1000\n" + next.cluster_file());
  ASSERT_TRUE(cluster_.bring_into_force(next));
  const auto before = store_.pairs;
  const auto entered = enter_newest_epoch(store_, cluster_.chain(), self_);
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
  EXPECT_FALSE(enter_newest_epoch(store_, other, self_));
}

}  // namespace
}  // namespace steward::replica
