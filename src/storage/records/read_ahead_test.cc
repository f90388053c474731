#include "storage/records/read_ahead.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>

#include "storage/file_tape.h"
#include "storage/held_files.h"
#include "storage/records/damage.h"
#include "storage/records/testing/cold_disk.h"
#include "storage/records/testing/holder.h"

namespace steward::records {
namespace {

constexpr std::uint64_t kRecords = 10'000;

class ReadAhead : public ::testing::Test {
 protected:
  ReadAhead() {
    holder_.fill(kRecords);
    EXPECT_TRUE(holder_.restart().ok());
    holder_.save();
    const Link& root = holder_.stored->root.link;
    disk_ = std::make_unique<ColdDisk>(*holder_.tape, root.address + root.size);
  }

  // Repeats `step` until it returns true. Only the first step may have to wait for most nodes.
  template <class Step>
  void expect_few_waits(Step step) {
    std::uint64_t in_background = 0;
    while (!step()) in_background += disk_->run_jobs();
    EXPECT_LT(disk_->take_waits(), in_background / 10);
  }

  Holder holder_{16 << 10, 1 << 30};
  std::unique_ptr<ColdDisk> disk_;
};

TEST_F(ReadAhead, LeavesNoWaitToTheChangesOfABatch) {
  holder_.tree.put(spread(kRecords), "The path to this record is in memory.");
  disk_->take_waits();
  for (std::uint64_t i = 0; i < 50; ++i) holder_.tree.read_ahead(spread(i).position);
  EXPECT_EQ(disk_->take_waits(), 0U);
  const std::uint64_t read = disk_->run_jobs();
  EXPECT_GT(read, 50U);
  EXPECT_LT(read, 50U * 8);
  for (std::uint64_t i = 0; i < 50; ++i) holder_.tree.put(spread(i), Bytes(200, 'w'));
  EXPECT_EQ(disk_->take_waits(), 0U);
}

TEST_F(ReadAhead, StaysAheadOfCompaction) {
  holder_.forest->begin_full_pass();
  expect_few_waits([this] { return holder_.forest->continue_full_pass(32 << 10); });
}

TEST_F(ReadAhead, StaysAheadOfTheScrubber) {
  Scrub scrub;
  expect_few_waits([&] { return scrub.step(*holder_.forest, holder_.stored->root, 128 << 10); });
}

TEST_F(ReadAhead, BoundsTheReadsOfOneJob) {
  holder_.forest->read_ahead(holder_.stored->root.link, {}, {0, Range().last(), kAnyAddress, true});
  EXPECT_LE(disk_->run_jobs(), 256U);
}

TEST_F(ReadAhead, LeavesDamageToBeFoundByTheStep) {
  const Link root = holder_.stored->root.link;
  holder_.tree.read_ahead(spread(0).position);
  storage::MemoryTape::flip_bit(root.address + 10, 0, holder_.store.pairs, holder_.tape.get());
  EXPECT_EQ(disk_->run_jobs(), 1U);
  EXPECT_TRUE(holder_.forest->suspects().empty());
  EXPECT_THROW((void)holder_.tree.get(spread(0)), Unreadable);
}

class StoreWithFiles final : public storage::testing::MemoryStore {
 public:
  StoreWithFiles() { EXPECT_NE(::mkdtemp(directory_.data()), nullptr); }
  ~StoreWithFiles() override { std::filesystem::remove_all(directory_); }
  StoreWithFiles(const StoreWithFiles&) = delete;
  StoreWithFiles& operator=(const StoreWithFiles&) = delete;

  Result<std::shared_ptr<storage::Tape>> open_tape(storage::TapeSpan span) const override {
    const auto files = std::make_shared<storage::HeldFiles>(
        rocksdb::FileSystem::Default(), storage::HeldFiles::Options{directory_});
    auto tape = storage::FileTape::open({files, directory_, 64 << 10}, span);
    return std::shared_ptr<storage::Tape>(std::move(*tape));
  }

 private:
  std::string directory_ = std::filesystem::temp_directory_path() / "steward_tape_XXXXXX";
};

// The jobs for the first root go on while its files are dropped and reused, and when the tape ends.
TEST(ReadAheadOnThreads, ChangesNoResultWhileFilesAreReused) {
  const StoreWithFiles store;
  const auto forest = std::make_shared<Forest>(16 << 10, 256 << 10);
  ASSERT_TRUE(forest->open(store).ok());
  Tree tree(forest);
  Tree expected(std::make_shared<Forest>());
  std::optional<Link> first_root;
  for (std::uint64_t i = 1; i <= 6000; ++i) {
    const Bytes value = std::to_string(i) + Bytes(200, 'v');
    tree.read_ahead(spread((i + 10) % 1000).position);
    for (Tree* one : {&tree, &expected}) one->put(spread(i % 1000), value);
    forest->compact();
    if (i % 200 != 0) continue;
    first_root = first_root.value_or(tree.write().link);
    forest->read_ahead(*first_root, {}, {0, Range().last(), kAnyAddress, true});
    storage::WriteBatch batch;
    forest->save(batch);
    batch.tape->drop_before(batch.span.first);
  }
  EXPECT_LT(forest->figures().on_tape, forest->figures().written / 2);
  EXPECT_EQ(tree.write().summary(), expected.write().summary());
  EXPECT_TRUE(forest->suspects().empty());
}

}  // namespace
}  // namespace steward::records
