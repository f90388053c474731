#include "storage/rocks_format.h"

#include <rocksdb/version.h>

#include <algorithm>
#include <array>
#include <boost/endian/conversion.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <sstream>
#include <utility>
#include <vector>

#include "common/bytes.h"

namespace steward::storage {
namespace {

// A table ends in a footer. From format 6 on, a second magic number follows the footer's first
// byte. Format 5 lacks it, and no checksum covers its number, so a flipped bit can make that a 7.
constexpr std::size_t kFooterBytes = 53;
constexpr std::size_t kFooterVersionOffset = 41;
constexpr BytesView kExtendedFooterMagic("\x3e\x00\x7a\x00", 4);

// RocksDB writes a numbered file of options whenever it has opened a store for writing.
constexpr BytesView kOptionsPrefix = "OPTIONS-";
constexpr BytesView kWriterVersionKey = "rocksdb_version=";
constexpr std::size_t kOptionsHeadBytes = 1024;

// These are RocksDB's words for what it does not know in a table, the manifest or a log.
constexpr std::array<BytesView, 9> kWordsForUnknown = {"unsupported format_version",
                                                       "unsupported checksum type",
                                                       "Unsupported compression",
                                                       "Unrecognized index type",
                                                       "unknown tag",
                                                       "Unknown tag",
                                                       "custom field not supported",
                                                       "unknown record type",
                                                       "unknown WriteBatch tag"};

// The result is empty if the file cannot be read.
Bytes read_part_of(rocksdb::Env& env, const std::string& path, std::uint64_t offset,
                   std::size_t bytes) {
  std::unique_ptr<rocksdb::RandomAccessFile> file;
  Bytes buffer(bytes, '\0');
  rocksdb::Slice part;
  const bool is_read = env.NewRandomAccessFile(path, &file, rocksdb::EnvOptions()).ok() &&
                       file->Read(offset, bytes, &part, buffer.data()).ok();
  return is_read ? part.ToString() : Bytes();
}

bool has_refused_footer(rocksdb::Env& env, const std::string& table, const std::string& refusal) {
  std::uint64_t size = 0;
  if (!env.GetFileSize(table, &size).ok() || size < kFooterBytes) return false;
  const Bytes footer = read_part_of(env, table, size - kFooterBytes, kFooterBytes);
  if (footer.size() < kFooterBytes) return false;
  const std::uint32_t version = boost::endian::load_little_u32(
      reinterpret_cast<const unsigned char*>(footer.data() + kFooterVersionOffset));
  return BytesView(footer).substr(1).starts_with(kExtendedFooterMagic) &&
         refusal.find("unsupported format_version: " + std::to_string(version)) != Bytes::npos;
}

bool last_writer_was_newer(rocksdb::Env& env, const std::string& directory,
                           std::vector<std::string> names) {
  std::erase_if(names, [](const std::string& name) {
    return !name.starts_with(kOptionsPrefix) || name.ends_with(".dbtmp");
  });
  if (names.empty()) return false;
  const auto last = std::ranges::max_element(
      names, {}, [](const std::string& name) { return std::pair(name.size(), name); });
  const Bytes head = read_part_of(env, directory + "/" + *last, 0, kOptionsHeadBytes);
  const std::size_t key = head.find(kWriterVersionKey);
  if (key == Bytes::npos) return false;
  std::istringstream text(head.substr(key + kWriterVersionKey.size()));
  std::pair<int, int> version;
  char dot = 0;
  text >> version.first >> dot >> version.second;
  return version > std::pair(ROCKSDB_MAJOR, ROCKSDB_MINOR);
}

}  // namespace

// These are the values that all releases have written with RocksDB 7.8.
void pin_rocks_format(rocksdb::BlockBasedTableOptions table, rocksdb::Options& options) {
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  table.index_type = rocksdb::BlockBasedTableOptions::kBinarySearch;
  table.data_block_index_type = rocksdb::BlockBasedTableOptions::kDataBlockBinarySearch;
  table.filter_policy = nullptr;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  options.compression = rocksdb::kNoCompression;  // Signatures and digests do not compress.
  options.bottommost_compression = rocksdb::kNoCompression;
  options.enable_blob_files = false;

  // The manifest records the level of each table.
  options.compaction_style = rocksdb::kCompactionStyleLevel;
  options.num_levels = 7;
  options.level_compaction_dynamic_level_bytes = false;
  options.write_dbid_to_manifest = false;

  // torn_logs.h reads the logs itself, and knows only their plain records.
  options.wal_compression = rocksdb::kNoCompression;
  options.recycle_log_file_num = 0;
}

bool has_newer_rocks_format(rocksdb::Env& env, const std::string& directory,
                            const rocksdb::Status& refusal) {
  const std::string text = refusal.ToString();
  const auto is_said = [&text](BytesView words) { return text.find(words) != Bytes::npos; };
  if (!refusal.IsNotSupported() && std::ranges::none_of(kWordsForUnknown, is_said)) return false;
  std::vector<std::string> names;
  if (!env.GetChildren(directory, &names).ok()) return false;
  // A writer that is killed while it opens the store can leave a table and no file of options.
  const auto is_newer_table = [&](const std::string& name) {
    return name.ends_with(".sst") && has_refused_footer(env, directory + "/" + name, text);
  };
  return last_writer_was_newer(env, directory, names) || std::ranges::any_of(names, is_newer_table);
}

}  // namespace steward::storage
