// The file that says that there is a store here, which one, and how many of its writes are durable
// at least. It stands beside the files of RocksDB and is written after them, so it never claims too
// much: a store that lost its newest writes, or all of its files, does not fit it.
//
// Two slots, a page apart: <magic:16> <store:8> <writes:8> <crc32c:4>. The first follows the writes
// and is not synced with each, which would cost as much again. A power cut may therefore leave a
// smaller number there, or nothing. The second is written only while the first is durable.
//
// Not thread-safe.
#pragma once

#include <rocksdb/env.h>

#include <memory>
#include <optional>
#include <string>

namespace steward::storage {

class StoreMarker {
 public:
  struct Content {
    std::uint64_t store = 0;   // drawn when the store was made
    std::uint64_t writes = 0;  // durable
    std::uint32_t rules = 0;   // that a program has to know to open it
  };

  static constexpr const char* kName = "STEWARD";

  // Of all that a server stores, and what the first release wrote. The rules that a store requires
  // are added to it, which is how older programs are kept out.
  static constexpr char kFormat = '4';

  // Creates the file, with both slots, and makes it durable.
  static rocksdb::Status create(rocksdb::Env& env, const std::string& file, const Content& content);

  // NotFound: there is no such file, or nothing in it is like a marker. Corruption: neither slot is
  // sound. NotSupported: the store has another format; the status's text says which.
  static rocksdb::Status read(rocksdb::Env& env, const std::string& file, Content& content);

  // Of an existing file. Makes both slots sound, and durable.
  rocksdb::Status open(rocksdb::Env& env, const std::string& file, const Content& content);

  rocksdb::Status advance(std::uint64_t writes);
  // In both slots, durably.
  rocksdb::Status require_rules(std::uint32_t rules);
  std::uint32_t rules() const { return content_.rules; }
  rocksdb::Status sync() { return file_->Sync(); }

 private:
  rocksdb::Status write_slot(std::uint64_t slot);
  rocksdb::Status write_slots();

  std::unique_ptr<rocksdb::RandomRWFile> file_;
  Content content_;
};

}  // namespace steward::storage
