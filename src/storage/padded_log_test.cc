#include "storage/padded_log.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "storage/rocks_open.h"
#include "storage/rocks_store.h"
#include "storage/store_marker.h"

namespace steward::storage {
namespace {

class PaddedLogTest : public ::testing::Test {
 protected:
  PaddedLogTest() {
    const std::filesystem::path memory = "/dev/shm";
    const auto parent = exists(memory) ? memory : std::filesystem::temp_directory_path();
    std::string pattern = (parent / "steward_padded_XXXXXX").string();
    root_ = ::mkdtemp(pattern.data());
    const auto system = rocksdb::FileSystem::Default();
    std::unique_ptr<rocksdb::FSWritableFile> log;
    std::unique_ptr<rocksdb::FSRandomRWFile> same_file;
    EXPECT_TRUE(system->NewWritableFile(file(), {}, &log, nullptr).ok());
    EXPECT_TRUE(system->NewRandomRWFile(file(), {}, &same_file, nullptr).ok());
    log_ = std::make_unique<PaddedLog>(std::move(log), std::move(same_file));
  }
  ~PaddedLogTest() override { std::filesystem::remove_all(root_); }

  std::string file() const { return root_ + "/log"; }
  std::uint64_t zeros() const { return std::filesystem::file_size(file()) - records_.size(); }

  static Bytes content(const std::string& path) {
    std::ostringstream bytes;
    bytes << std::ifstream(path, std::ios::binary).rdbuf();
    return bytes.str();
  }

  // Appends and syncs a record, and returns whether the file has grown.
  bool write(std::size_t bytes) {
    const auto before = std::filesystem::file_size(file());
    const Bytes record(bytes, static_cast<char>('a' + records_.size() % 26));
    records_ += record;
    EXPECT_TRUE(log_->Append(record, {}, nullptr).ok());
    EXPECT_TRUE(log_->Sync({}, nullptr).ok());
    return std::filesystem::file_size(file()) > before;
  }

  // Returns the files of a store as a killed server leaves them, with zeros in the log.
  std::string killed_store() const {
    const auto store = RocksStore::open(root_ + "/running");
    for (int i = 0; i < 100; ++i) {
      EXPECT_TRUE((*store)->write({{{std::to_string(i), Bytes(500, 'x')}}, {}}, true));
    }
    std::string copy = root_ + "/killed";
    std::filesystem::copy(root_ + "/running", copy);
    return copy;
  }

  static std::filesystem::path log_in(const std::string& directory) {
    for (const auto& entry : std::filesystem::directory_iterator(directory)) {
      if (entry.path().extension() == ".log" && entry.file_size() > 50'000) return entry.path();
    }
    return {};
  }

  std::string root_;
  std::unique_ptr<PaddedLog> log_;
  Bytes records_;
};

TEST_F(PaddedLogTest, SmallSyncsRarelyGrowTheFileAndTheZerosAreBounded) {
  int grown = 0;
  for (int i = 0; i < 2000; ++i) {
    if (write(600)) ++grown;
    ASSERT_LE(zeros(), std::min<std::uint64_t>(records_.size() / 2, PaddedLog::kMostZeros));
  }
  EXPECT_LT(grown, 40);
  EXPECT_TRUE(content(file()) == records_ + Bytes(zeros(), '\0'));
}

TEST_F(PaddedLogTest, LargeBatchesAreWrittenOnceThoughSmallVotesLieBetweenThem) {
  for (int i = 0; i < 10; ++i) {
    write(200'000);
    write(600);
    ASSERT_EQ(zeros(), 0U);
  }
  for (int i = 0; i < 20; ++i) write(600);
  EXPECT_GT(zeros(), 0U);
}

TEST_F(PaddedLogTest, ClosingRemovesTheZeros) {
  for (int i = 0; i < 100; ++i) write(600);
  ASSERT_GT(zeros(), 0U);
  ASSERT_TRUE(log_->Close({}, nullptr).ok());
  EXPECT_TRUE(content(file()) == records_);
}

// Releases 0.1 and 0.2 give RocksDB the whole log.
TEST_F(PaddedLogTest, RocksDbAloneReadsTheLogOfAKilledServer) {
  const std::string killed = killed_store();
  ASSERT_GT(file_size(log_in(killed)), file_size(log_in(root_ + "/running")));
  rocksdb::Options options;
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  options.track_and_verify_wals_in_manifest = true;
  std::unique_ptr<rocksdb::DB> db;
  ASSERT_TRUE(open_rocks(options, killed, RocksAccess::kReadWrite, db).ok());
  Bytes value;
  EXPECT_TRUE(db->Get({}, "d99", &value).ok());
}

TEST_F(PaddedLogTest, ASyncedRecordThatIsZerosAgainIsMissed) {
  const std::string killed = killed_store();
  const auto end = static_cast<std::streamoff>(file_size(log_in(root_ + "/running")));
  std::fstream(log_in(killed)).seekp(end - 300) << Bytes(300, '\0');
  const auto store = RocksStore::open(killed);
  ASSERT_FALSE(store.ok());
  EXPECT_NE(store.error().message.find("newest writes are lost"), std::string::npos);
}

// After a power cut the marker may lag, and then only the record itself shows that it is damaged.
TEST_F(PaddedLogTest, ZerosDoNotMakeADamagedHeaderLookTorn) {
  const std::string killed = killed_store();
  const Bytes padded = content(log_in(killed));
  const std::size_t records = file_size(log_in(root_ + "/running"));
  StoreMarker::Content marked;
  const std::string marker = killed + "/" + StoreMarker::kName;
  ASSERT_TRUE(StoreMarker::read(*rocksdb::Env::Default(), marker, marked).ok());
  --marked.writes;
  ASSERT_TRUE(StoreMarker::create(*rocksdb::Env::Default(), marker, marked).ok());
  const auto opens = [&killed, log = log_in(killed)](BytesView bytes) {
    std::ofstream(log, std::ios::binary) << bytes;
    return RocksStore::open(killed, {.read_only = true}).ok();
  };
  ASSERT_TRUE(opens(padded));
  // The note follows the headers of the fragment (7 bytes), of the batch (12) and its own (2).
  const std::size_t header = padded.rfind("synced") - 21;
  for (std::size_t bit = 0; bit < std::size_t{7} * 8; ++bit) {
    Bytes damaged = padded;
    damaged[header + bit / 8] = static_cast<char>(damaged[header + bit / 8] ^ (1 << bit % 8));
    EXPECT_EQ(opens(damaged), opens(damaged.substr(0, records))) << "bit " << bit;
  }
}

}  // namespace
}  // namespace steward::storage
