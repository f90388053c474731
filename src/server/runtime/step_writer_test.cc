#include "server/runtime/step_writer.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "storage/testing/memory_store.h"

namespace steward::runtime {
namespace {

class StepWriterTest : public testing::Test {
 protected:
  static void ignore(const Status& /*status*/) {}

  bool hold(const Bytes& key) {
    storage::WriteBatch records;
    records.puts.emplace_back(key, "value");
    return writer_.hold(std::move(records));
  }
  void run_disk() {
    for (const auto& task : std::exchange(tasks_, {})) task();
  }
  std::size_t stored() const { return store_.scan("").value().size(); }

  storage::testing::MemoryStore store_;
  std::vector<std::function<void()>> tasks_;
  StepWriter writer_{store_, [this](auto task) { tasks_.push_back(std::move(task)); }};
};

TEST_F(StepWriterTest, HeldRecordsShareTheNextWrite) {
  EXPECT_TRUE(hold("a"));
  EXPECT_FALSE(hold("b"));
  run_disk();
  EXPECT_EQ(stored(), 0U);
  writer_.write(/*sync=*/false, ignore);
  run_disk();
  EXPECT_EQ(stored(), 2U);
  EXPECT_FALSE(writer_.is_saved());
}

TEST_F(StepWriterTest, APromiseWaitsForEarlierWritesButNotForHeldRecords) {
  hold("synced");
  writer_.write(/*sync=*/true, ignore);
  hold("lazy");
  std::size_t stored_then = 0;
  writer_.await_writes([&](const Status& /*status*/) { stored_then = stored(); });
  run_disk();
  EXPECT_EQ(stored_then, 1U);
}

TEST_F(StepWriterTest, ASyncCoversOnlyWhatCameBeforeIt) {
  hold("a");
  writer_.write(/*sync=*/true, ignore);
  hold("b");
  run_disk();
  EXPECT_FALSE(writer_.is_saved());
  writer_.save(ignore);
  EXPECT_FALSE(writer_.is_saved());
  run_disk();
  EXPECT_TRUE(writer_.is_saved());
  EXPECT_EQ(stored(), 2U);
}

TEST_F(StepWriterTest, AnUnfinishedWriteIsUnsavedButARepeatedSaveIsNot) {
  writer_.save(ignore);
  EXPECT_TRUE(writer_.is_saved());
  writer_.write(/*sync=*/true, ignore);
  EXPECT_FALSE(writer_.is_saved());
}

TEST_F(StepWriterTest, AFailedSyncSavesNothing) {
  hold("a");
  writer_.stop();
  writer_.save(ignore);
  EXPECT_FALSE(writer_.is_saved());
}

}  // namespace
}  // namespace steward::runtime
