#include "server/state/prefetcher.h"

#include <gtest/gtest.h>

#include <string>

#include "common/probe.h"
#include "server/state/testing/cold_forest.h"
#include "server/state/testing/kv_state.h"
#include "storage/memory_tape.h"
#include "wire/pack.h"

namespace steward::state {
namespace {

std::uint64_t take_prefetched() { return take_probe_counts().at("record of a request prefetched"); }

// The parameter says whether the store has accountability.
class PrefetcherTest : public ::testing::TestWithParam<bool> {
 protected:
  PrefetcherTest() {
    testing::open_cold(*state_.pages.forest());
    state_.set("first", "value");
    take_prefetched();
  }

  Bytes update_with(const Bytes& payload, bool is_batch = false) const {
    wire::Update update;
    update.set_payload(payload);
    update.set_packed(is_batch);
    return state_.next_item(update);
  }
  void expect(const Bytes& update) { state_.execution.prefetcher().expect(update); }

  testing::KvState state_{1, GetParam()};
};

TEST_P(PrefetcherTest, FindsEachKeyOfAClientSideBatchAndChangesNoState) {
  const crypto::Digest before = state_.execution.digest();
  const Bytes two = state_.request({"MSET", "a", "1", "b", "2"}, true);
  const Bytes unknown = state_.request({"NONSENSE", "c"}, true);
  const Bytes empty = state_.request({}, true);
  expect("malformed");
  expect(update_with(wire::pack_of({two, unknown, empty, "malformed", two}), true));
  EXPECT_EQ(take_prefetched(), 4U);
  EXPECT_EQ(state_.execution.digest(), before);
}

TEST_P(PrefetcherTest, PrecedesExecutionAndReadsOnlyWhileTheDiskIsCold) {
  state_.set("key", "value");
  EXPECT_EQ(state_.get("key"), "value");
  EXPECT_EQ(take_prefetched(), 2U);
  testing::KvState warm(1, GetParam());
  warm.set("first", "value");
  warm.set("key", "value");
  EXPECT_EQ(take_prefetched(), 0U);
}

TEST_P(PrefetcherTest, UnorderedUpdatesSpendACreditThatOnlyExecutionEarns) {
  const auto expect_many = [this](BytesView key, std::size_t updates) {
    for (std::size_t i = 0; i < updates; ++i) {
      expect(update_with(state_.request({"DEL", key, "b", std::to_string(i)}, true)));
    }
  };
  expect_many("earlier", Prefetcher::kMostRecords);
  EXPECT_EQ(take_prefetched(), Prefetcher::kMostRecords);
  state_.set("key", "value");
  EXPECT_EQ(take_prefetched(), 1U);
  expect_many("later", 10);
  EXPECT_EQ(take_prefetched(), Prefetcher::kCreditFactor);
}

TEST_P(PrefetcherTest, ReadsAheadOnceForAnUpdateThatIsSeenSeveralTimes) {
  const Bytes payload = state_.request({"SET", "key", "value"}, true);
  expect(update_with(payload));
  expect(update_with(payload));
  state_.order(payload);
  EXPECT_EQ(take_prefetched(), 1U);
}

TEST_P(PrefetcherTest, MalformedUpdatesSpendTheCreditToo) {
  expect(Bytes(Prefetcher::kMostBytes, 'x'));
  expect(update_with(state_.request({"DEL", "a"}, true)));
  EXPECT_EQ(take_prefetched(), 0U);
}

// A query that is refused at once would otherwise keep the disk busy at no cost to its client.
TEST(ReadingAheadOfAQuery, EndsWithTheQuery) {
  const auto forest = std::make_shared<records::Forest>(0);
  testing::open_cold(*forest);
  kv::KvStore store(kv::HashKey{1});
  store.use_records(Records(records::Tree(forest)));
  const Bytes request = testing::KvState(1).request({"SET", "key", "value"}, true);
  store.apply(request);
  storage::WriteBatch batch;
  forest->save(batch);
  const auto leaves_read = [&batch] {
    take_probe_counts();
    dynamic_cast<storage::MemoryTape&>(*batch.tape).run_jobs();
    return take_probe_counts().at("leaf of a request read ahead");
  };
  const Prefetcher prefetcher(&store, *forest);
  auto query = prefetcher.before_query(request, false);
  EXPECT_EQ(leaves_read(), 1U);
  query = prefetcher.before_query(request, false);
  query = nullptr;
  EXPECT_EQ(leaves_read(), 0U);
}

TEST(PredictedReads, NameThePlaceOfTheKey) {
  kv::KvStore store(kv::HashKey{1});
  store.use_records(Records::in_memory());
  const Bytes request = testing::KvState(1).request({"SET", "key", "value"}, true);
  store.apply(request);
  int found = 0;
  store.predict_reads(request, [&](const Records& records, std::uint64_t position) {
    found += records.get({position, "key"}) == "value" ? 1 : 0;
  });
  EXPECT_EQ(found, 1);
}

INSTANTIATE_TEST_SUITE_P(Accountability, PrefetcherTest, ::testing::Bool());

}  // namespace
}  // namespace steward::state
