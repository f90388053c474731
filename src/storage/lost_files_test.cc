// Files of an open store are deleted, moved, replaced or cut. Every write that the store has
// confirmed is there when it is opened again, also after a crash.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <rocksdb/env.h>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <future>
#include <memory>
#include <random>
#include <string>
#include <system_error>
#include <thread>
#include <vector>

#include "storage/held_files.h"
#include "storage/rocks_store.h"
#include "storage/testing/faulty_file_system.h"

namespace steward::storage {
namespace {

namespace fs = std::filesystem;

class LostFiles : public ::testing::Test {
 public:
  LostFiles(const LostFiles&) = delete;
  LostFiles& operator=(const LostFiles&) = delete;

 protected:
  static constexpr std::uint64_t kRecordFileBytes = 16 << 10;
  static constexpr std::size_t kValueBytes = 2000;
  using Damage = void (*)(const fs::path&);

  LostFiles() {
    const fs::path memory = "/dev/shm";
    const fs::path parent = fs::exists(memory) ? memory : fs::temp_directory_path();
    std::string pattern = (parent / "steward_lost_XXXXXX").string();
    root_ = ::mkdtemp(pattern.data());
  }
  ~LostFiles() override {
    close();
    fs::remove_all(root_);
  }

  fs::path data() const { return root_ / "server" / "data"; }
  static Bytes value(std::uint64_t number) {
    Bytes bytes(kValueBytes, static_cast<char>('a' + number % 26));
    return bytes;
  }

  // The new store has a table, a log that holds writes, and several record files.
  void begin(RocksStore::Options options = {}) {
    close();
    fs::remove_all(root_ / "server");
    written_ = 0;
    options.tape_file_bytes = kRecordFileBytes;
    for (int life = 0; life < 2; ++life) {
      close();
      store_ = RocksStore::open(data(), options).value();
      tape_ = store_->open_tape({0, written_ * kValueBytes}).value();
      for (int i = 0; i < 10; ++i) ASSERT_TRUE(write());
    }
  }
  void begin_recorded() {
    losses_ = std::make_shared<LossRecord>();
    begin({.env = env_.get(), .losses = losses_});
  }
  void close() {
    tape_.reset();
    store_.reset();
  }

  Status write() {
    tape_->append(value(written_));
    const WriteBatch batch{{{std::to_string(written_), value(written_)}},
                           {},
                           tape_,
                           {0, (written_ + 1) * kValueBytes}};
    Status status = store_->write(batch, true);
    if (status) ++written_;
    return status;
  }

  std::vector<fs::path> needed_files() const {
    std::vector<fs::path> files;
    for (const auto& entry : fs::directory_iterator(data())) {
      if (HeldFile::kind_of(entry.path().filename().string())) files.push_back(entry.path());
    }
    return files;
  }
  void damage_all(const std::string& part_of_name, Damage damage) const {
    int count = 0;
    for (const fs::path& file : needed_files()) {
      if (file.filename().string().find(part_of_name) == std::string::npos) continue;
      damage(file);
      ++count;
    }
    ASSERT_GT(count, 0) << part_of_name;
  }

  void exchange_with(const fs::path& other) const {
    ASSERT_EQ(::renameat2(AT_FDCWD, data().c_str(), AT_FDCWD, other.c_str(), RENAME_EXCHANGE), 0);
  }

  static void remove(const fs::path& file) { fs::remove(file); }
  static void move_away(const fs::path& file) { fs::rename(file, file.string() + ".1"); }
  static void overwrite(const fs::path& file) { std::ofstream(file) << "something else\n"; }
  static void replace(const fs::path& file) {
    overwrite(file.parent_path() / "other");
    fs::rename(file.parent_path() / "other", file);
  }

  static std::uint64_t readable_records(const Store& store, std::uint64_t count) {
    const auto tape = store.open_tape({0, count * kValueBytes}).value();
    std::uint64_t found = 0;
    Bytes read(kValueBytes, '\0');
    for (std::uint64_t number = 0; number < count; ++number) {
      if (tape->read(number * kValueBytes, read) && read == value(number)) ++found;
    }
    return found;
  }
  void expect_everything_in(const fs::path& directory) const {
    const auto store = RocksStore::open(directory, {.tape_file_bytes = kRecordFileBytes});
    ASSERT_TRUE(store) << store.error().message;
    EXPECT_EQ((*store)->scan("").value().size(), written_);
    EXPECT_EQ(readable_records(**store, written_), written_);
  }
  // A copy of the directory is what a crash at this moment would leave.
  void expect_everything_after_a_crash() const {
    fs::remove_all(root_ / "copy");
    fs::create_directory(root_ / "copy");
    std::error_code obsolete;  // RocksDB may delete a log meanwhile.
    for (const fs::path& file : needed_files()) fs::copy(file, root_ / "copy", obsolete);
    expect_everything_in(root_ / "copy");
  }
  void expect_repair_by_the_next_write() {
    for (int i = 0; i < 2; ++i) {
      ASSERT_TRUE(write());
      expect_everything_after_a_crash();
    }
    EXPECT_GE(losses_->summary().times, 1U);
    EXPECT_TRUE(losses_->summary().is_repaired);
    close();
    expect_everything_in(data());
  }

  // Returns false if the repair has ended before that operation.
  bool cut_power_during_a_repair(std::uint64_t operation) {
    const auto disk = std::make_shared<FaultyFileSystem>();
    const auto env = rocksdb::NewCompositeEnv(disk);
    begin({.env = env.get()});
    disk->break_at(disk->operations() + operation, FaultyFileSystem::Fault::kPowerOff);
    damage_all("", remove);
    const bool is_confirmed = store_->write({}, true).ok();
    close();
    std::mt19937_64 random(operation);
    disk->lose_unsynced([&random](std::uint64_t bound) { return random() % bound; });
    if (is_confirmed) {
      expect_everything_in(data());
      return false;
    }
    // The directory may be as empty as the deletion has left it. No part passes for the whole.
    const bool is_empty = needed_files().empty();
    for (const char* name : {"LOCK", "LOG"}) fs::remove(data() / name);
    const auto store = RocksStore::open(data());
    if (store) {
      EXPECT_EQ((*store)->scan("").value().size(), is_empty ? 0 : written_);
      EXPECT_FALSE(fs::exists(data() / HeldFiles::kTemporary));
    } else {
      EXPECT_EQ(store.error().code, ErrorCode::kCorrupt) << store.error().message;
    }
    return true;
  }

  fs::path root_;
  std::shared_ptr<FaultyFileSystem> disk_ = std::make_shared<FaultyFileSystem>();
  std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(disk_);
  std::shared_ptr<LossRecord> losses_;
  std::unique_ptr<RocksStore> store_;
  std::shared_ptr<Tape> tape_;
  std::uint64_t written_ = 0;
};

TEST_F(LostFiles, OfEveryKindAreDurableAgainBeforeAWriteIsConfirmed) {
  for (const Damage damage : {remove, move_away, replace}) {
    for (const char* name : {".log", ".sst", "MANIFEST", "CURRENT", "STEWARD", ".records", ""}) {
      SCOPED_TRACE(name);
      begin_recorded();
      EXPECT_EQ(losses_->summary().times, 0U);
      // The directory's time must be able to show the change.
      std::this_thread::sleep_for(std::chrono::milliseconds(12));
      damage_all(name, damage);
      expect_repair_by_the_next_write();
    }
  }
}

TEST_F(LostFiles, AreDurableAgainAfterACleanStopWithoutAnotherWrite) {
  for (const char* name : {".log", "MANIFEST", "CURRENT", "STEWARD"}) {
    for (const Damage damage : {remove, overwrite}) {
      begin();
      damage_all(name, damage);
      close();
      expect_everything_in(data());
    }
  }
}

TEST_F(LostFiles, AreNoticedInAnIdleStore) {
  begin_recorded();
  damage_all("CURRENT", remove);
  while (losses_->summary().times == 0 || losses_->is_repairing()) std::this_thread::yield();
  EXPECT_EQ(losses_->summary().files, std::vector<std::string>{"CURRENT"});
  expect_everything_after_a_crash();
}

TEST_F(LostFiles, IncludeALogThatIsCutInPlace) {
  begin_recorded();
  damage_all(".log", [](const fs::path& file) { fs::resize_file(file, 0); });
  expect_repair_by_the_next_write();
}

TEST_F(LostFiles, IncludeATableThatIsCutInPlaceWhichIsOnlyReported) {
  begin_recorded();
  damage_all(".sst", overwrite);
  close();
  EXPECT_EQ(losses_->summary().times, 1U);
  EXPECT_FALSE(losses_->summary().is_repaired);
}

TEST_F(LostFiles, IncludeTheDirectoryWhichIsLockedAgain) {
  begin_recorded();
  fs::rename(root_ / "server", root_ / "trash");
  fs::remove_all(root_ / "trash");
  ASSERT_TRUE(write());
  EXPECT_EQ(RocksStore::open(data()).error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(fs::status(data()).permissions(), fs::perms::owner_all);
  expect_repair_by_the_next_write();
}

TEST_F(LostFiles, DoNotMixWithAStoreThatHasTakenTheirPlace) {
  begin_recorded();
  ASSERT_TRUE(RocksStore::open(root_ / "other").value()->write({{{"other", "1"}}, {}}, true));
  exchange_with(root_ / "other");
  expect_repair_by_the_next_write();
  EXPECT_EQ(RocksStore::open(data() / "damaged-1").value()->scan("other").value().size(), 1U);
}

TEST_F(LostFiles, ThatWereMovedAwayDoNotPassForTheCurrentStore) {
  begin_recorded();
  fs::rename(data(), root_ / "moved");
  expect_repair_by_the_next_write();
  const auto moved = RocksStore::open(root_ / "moved");
  ASSERT_FALSE(moved);
  EXPECT_NE(moved.error().message.find("its newest writes are lost"), std::string::npos);
}

TEST_F(LostFiles, LeaveFilesAloneThatBelongToNoStore) {
  begin_recorded();
  fs::create_directories(root_ / "other" / "photographs");
  exchange_with(root_ / "other");
  expect_repair_by_the_next_write();
  EXPECT_TRUE(fs::exists(data() / "photographs"));
}

TEST_F(LostFiles, AreNotTrimmedInAStoreThatHasTakenTheirPlace) {
  begin_recorded();
  const std::string name = std::to_string(written_ * kValueBytes / kRecordFileBytes) + ".records";
  fs::create_directory(root_ / "other");
  overwrite(root_ / "other" / name);
  fs::resize_file(root_ / "other" / name, kRecordFileBytes);
  exchange_with(root_ / "other");
  EXPECT_FALSE(tape_->trim());
  expect_repair_by_the_next_write();
  EXPECT_EQ(fs::file_size(data() / "damaged-1" / name), kRecordFileBytes);
}

TEST_F(LostFiles, AreRestoredWhileRocksDbFlushesAndCompacts) {
  losses_ = std::make_shared<LossRecord>();
  begin({.write_buffer_bytes = 64 << 10, .losses = losses_});
  {
    const std::jthread cleaner([this](const std::stop_token& stop) {
      for (std::error_code ignored; !stop.stop_requested();) {
        fs::remove_all(data(), ignored);
        const std::uint64_t times = losses_->summary().times;
        std::this_thread::sleep_for(std::chrono::milliseconds(2));
        while (losses_->is_repairing() && losses_->summary().times <= times + 1) {
          std::this_thread::yield();
        }
      }
    });
    while (written_ < 400 || losses_->summary().times < 10) {
      const Status written = write();
      ASSERT_TRUE(written) << written.error().message;
    }
  }
  close();
  EXPECT_TRUE(losses_->summary().is_repaired);
  expect_everything_in(data());
}

TEST_F(LostFiles, KeepAFailedStoreOpenUntilTheDiskHasRoom) {
  begin_recorded();
  disk_->break_at(disk_->operations(), FaultyFileSystem::Fault::kFull);
  damage_all(".log", remove);
  EXPECT_FALSE(store_->write({}, true));
  auto closed = std::async(std::launch::async, [this] { close(); });
  while (!losses_->is_repairing()) std::this_thread::yield();
  EXPECT_EQ(closed.wait_for(std::chrono::milliseconds(100)), std::future_status::timeout);
  EXPECT_FALSE(losses_->summary().is_repaired);
  disk_->break_at(0, FaultyFileSystem::Fault::kNone);
  closed.get();
  EXPECT_TRUE(losses_->summary().is_repaired);
  expect_everything_in(data());
}

TEST_F(LostFiles, AreNeverTakenForAWholeStoreAfterAPowerCutDuringTheRepair) {
  std::uint64_t operation = 0;
  while (cut_power_during_a_repair(operation) && !HasFailure()) ++operation;
  EXPECT_GT(operation, 40U);
}

}  // namespace
}  // namespace steward::storage
