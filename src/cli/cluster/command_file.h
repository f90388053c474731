// Writes the Redis commands that restore keys. Not thread-safe. It throws what fmt::print throws.
//
// A collection is built under a temporary key and then renamed, so that an interrupted restore
// leaves no part of it under its own key. Its deadline comes last: if that passed between two
// pieces, the later ones would make a new collection that never expires.
#pragma once

#include <cstdint>
#include <cstdio>
#include <span>
#include <vector>

#include "cli/cluster/type_commands.h"
#include "cli/import/backup_marks.h"
#include "common/bytes.h"
#include "service/request/key_type.h"

namespace steward::cli {

// A suffix keeps the temporary key within a rule that allows a prefix.
inline constexpr BytesView kTemporaryKeySuffix = ":steward-restoring";

// Deadlines are in Unix milliseconds, and one below 1 means none.
class CommandFile {
 public:
  explicit CommandFile(std::FILE* out);  // It writes the header. `out` outlives it.

  static bool can_begin_with(BytesView start);

  void put_string(BytesView key, BytesView value, std::int64_t deadline);

  // Adds to the open collection, or opens one. A field precedes its value, and a member its score.
  void add_members(BytesView key, kv::KeyType type, std::span<const Bytes> words);
  // These two close the open collection, if there is one.
  void finish_collection(BytesView key, std::int64_t deadline);
  void abandon_collection();

  // Writes the end mark, without which the file counts as incomplete. Nothing may follow it.
  void finish();

  std::uint64_t keys() const { return keys_; }

 private:
  void write(const std::vector<BytesView>& words);
  void append(BytesView bytes);

  std::FILE* const out_;
  importing::BackupChecksum checksum_;
  Bytes temporary_key_;  // It is empty unless a collection is open.
  std::uint64_t keys_ = 0;
};

}  // namespace steward::cli
