// Directories that are no store of ours are told apart from damaged ones, and left as they are.
#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <filesystem>
#include <fstream>

#include "storage/rocks_open.h"
#include "storage/rocks_store.h"
#include "storage/seal.h"

namespace steward::storage {
namespace {

namespace fs = std::filesystem;

class ForeignDirectory : public ::testing::Test {
 protected:
  ForeignDirectory() {
    std::string pattern = (fs::temp_directory_path() / "steward_foreign_XXXXXX").string();
    root_ = ::mkdtemp(pattern.data());
    path_ = (root_ / "data").string();
    fs::create_directory(path_);
  }
  ~ForeignDirectory() override { fs::remove_all(root_); }

  void put(const std::string& name, const Bytes& content) const {
    std::ofstream(fs::path(path_) / name, std::ios::binary) << content;
  }

  std::vector<std::string> names() const {
    std::vector<std::string> out;
    for (const auto& entry : fs::directory_iterator(path_)) out.push_back(entry.path().filename());
    std::sort(out.begin(), out.end());
    return out;
  }

  void expect_refused() const {
    const auto before = names();
    const auto store = RocksStore::open(path_);
    ASSERT_FALSE(store.ok());
    EXPECT_EQ(store.error().code, ErrorCode::kBadInput) << store.error().message;
    EXPECT_NE(store.error().message.find("such as " + before.front()), std::string::npos)
        << store.error().message;
    EXPECT_EQ(names(), before);
  }

  fs::path root_;
  std::string path_;
};

TEST_F(ForeignDirectory, OfPhotographsIsLeftAlone) {
  put("IMG_0001.jpg", Bytes(100'000, '\xff'));
  expect_refused();
}

TEST_F(ForeignDirectory, MayHaveFilesOfOurNames) {
  put("000017.log", "2026-03-01 a line of some program\n");
  put("STEWARD", "To whom it may concern: the steward is on holiday\n");
  expect_refused();
  fs::remove(fs::path(path_) / "STEWARD");
  fs::create_directory(fs::path(path_) / "STEWARD");
  fs::create_directory(fs::path(path_) / "000018.sst");
  expect_refused();
}

TEST_F(ForeignDirectory, MayBeAnotherProgramsDatabase) {
  rocksdb::Options options;
  options.create_if_missing = true;
  for (int run = 0; run < 2; ++run) {  // a table, and a log
    std::unique_ptr<rocksdb::DB> database;
    ASSERT_TRUE(open_rocks(options, path_, RocksAccess::kReadWrite, database).ok());
    for (const char* key : {"data", "s", "state"}) {
      ASSERT_TRUE(database->Put({}, key, "a value of thirty-two characters").ok());
    }
  }
  expect_refused();
}

TEST_F(ForeignDirectory, IsOursWhereRecordsAreLeft) {
  for (int run = 0; run < 2; ++run) {
    auto store = RocksStore::open(path_);
    ASSERT_TRUE(store.ok()) << store.error().message;
    ASSERT_TRUE((*store)->write({{{"key", std::to_string(run)}}, {}}, true));
  }
  std::size_t left = 0;
  for (const std::string& name : names()) {
    const bool has_records = name.ends_with(".log") || name.ends_with(".sst");
    if (!has_records) fs::remove(fs::path(path_) / name);
    if (has_records) ++left;
  }
  ASSERT_GE(left, 2U);
  put("notes.txt", "some files were lost here");
  const auto store = RocksStore::open(path_);
  ASSERT_FALSE(store.ok());
  EXPECT_EQ(store.error().code, ErrorCode::kCorrupt) << store.error().message;
}

}  // namespace
}  // namespace steward::storage
