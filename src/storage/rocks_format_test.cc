#include "storage/rocks_format.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "common/features.h"
#include "storage/content_sum.h"
#include "storage/rocks_store.h"

namespace steward::storage {
namespace {

TEST(PinnedFormat, DoesNotFollowTheDefaultsOfAnotherRocksDb) {
  rocksdb::BlockBasedTableOptions table;
  table.format_version = 7;
  table.checksum = rocksdb::kCRC32c;
  rocksdb::Options options;
  options.wal_compression = rocksdb::kZSTD;
  pin_rocks_format(table, options);
  const auto* pinned = options.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>();
  ASSERT_NE(pinned, nullptr);
  EXPECT_EQ(pinned->format_version, 5U);
  EXPECT_EQ(pinned->checksum, rocksdb::kXXH3);
  EXPECT_EQ(options.wal_compression, rocksdb::kNoCompression);
}

class RocksFormat : public ::testing::Test {
 protected:
  // These are distances from the end of a table.
  static constexpr std::size_t kChecksumType = 53;
  static constexpr std::size_t kSecondMagic = 52;
  static constexpr std::size_t kVersion = 12;

  void SetUp() override {
    ASSERT_NE(::mkdtemp(path_.data()), nullptr);
    ASSERT_TRUE(RocksStore::open(path_).value()->write({{{"key", "value"}}, {}}, true));
    ASSERT_TRUE(RocksStore::open(path_));  // This turns the log into a table.
  }
  void TearDown() override { std::filesystem::remove_all(path_); }

  std::string last_file(const std::string& part) const {
    std::string last;
    for (const auto& entry : std::filesystem::directory_iterator(path_)) {
      const std::string name = entry.path().filename();
      if (name.find(part) != std::string::npos && name > last) last = name;
    }
    return path_ + "/" + last;
  }

  Bytes table() const {
    Bytes bytes;
    EXPECT_TRUE(rocksdb::ReadFileToString(rocksdb::Env::Default(), last_file(".sst"), &bytes).ok());
    return bytes;
  }

  void overwrite_in_table(std::size_t from_end, const Bytes& bytes) const {
    Bytes content = table();
    content.replace(content.size() - from_end, bytes.size(), bytes);
    std::ofstream(last_file(".sst"), std::ios::binary) << content;
  }

  // Appends a whole record with the right checksum, whose only byte is the tag 127.
  void append_unknown_record_to_manifest() const {
    const Bytes type_and_tag = "\x01\x7f";
    const std::uint32_t crc = read_u32(crc32c(type_and_tag), 0);
    const std::uint32_t masked = (crc >> 15 | crc << 17) + 0xa282ead8U;
    std::ofstream out(last_file("MANIFEST"), std::ios::binary | std::ios::app);
    for (int shift = 0; shift < 32; shift += 8) out << static_cast<char>(masked >> shift);
    out << '\1' << '\0' << type_and_tag;
  }

  void name_a_newer_writer(const std::string& file = "OPTIONS-1000000") const {
    std::ofstream(path_ + "/" + file) << "[Version]\n  rocksdb_version=100.0.0\n";
  }

  void expect_refusal(ErrorCode code, const char* words) const {
    for (const bool read_only : {false, true}) {
      const auto store = RocksStore::open(path_, {.read_only = read_only});
      ASSERT_FALSE(store.ok());
      EXPECT_EQ(store.error().code, code);
      EXPECT_PRED_FORMAT2(::testing::IsSubstring, words, store.error().message);
    }
  }
  void expect_newer() const { expect_refusal(ErrorCode::kBadInput, "has a newer format"); }
  void expect_damaged() const { expect_refusal(ErrorCode::kCorrupt, "is damaged"); }

  std::string path_ = ::testing::TempDir() + "/steward-format-" + std::string(6, 'X');
};

TEST_F(RocksFormat, OfAWrittenTableIsThatOfAllReleases) {
  const Bytes bytes = table();
  EXPECT_EQ(bytes.at(bytes.size() - kChecksumType), rocksdb::kXXH3);
  EXPECT_EQ(bytes.substr(bytes.size() - kVersion, 4), Bytes("\5\0\0\0", 4));
}

TEST_F(RocksFormat, OfATableIsNewerOnlyIfItsFooterHasTheNewerLayout) {
  overwrite_in_table(kVersion, Bytes(1, 5 ^ 64));
  expect_damaged();
  overwrite_in_table(kSecondMagic, Bytes("\x3e\x00\x7a\x00", 4));
  expect_newer();
}

TEST_F(RocksFormat, OfAChecksumIsNewerOnlyIfTheLastWriterWas) {
  overwrite_in_table(kChecksumType, Bytes(1, 4 ^ 64));
  name_a_newer_writer("OPTIONS-000001");
  expect_damaged();
  name_a_newer_writer();
  expect_newer();
}

TEST_F(RocksFormat, OfTheManifestIsNewerOnlyIfTheLastWriterWas) {
  append_unknown_record_to_manifest();
  expect_damaged();
  name_a_newer_writer();
  expect_newer();
}

TEST_F(RocksFormat, OfANewerWriterExcusesNoDamage) {
  name_a_newer_writer();
  EXPECT_TRUE(RocksStore::open(path_, {.read_only = true}));
  overwrite_in_table(table().size(), "damage");
  expect_damaged();
}

TEST_F(RocksFormat, OfALaterClusterVersionIsNewer) {
  ASSERT_TRUE(RocksStore::open(path_).value()->require_rules(kNewestRules + 1));
  expect_newer();
}

}  // namespace
}  // namespace steward::storage
