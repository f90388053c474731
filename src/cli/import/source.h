// Where an import takes its keys from. A source yields them in pieces of bounded size, and is read
// several times (docs/moving.md#how-an-import-works). Nothing in this folder is thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/cluster/type_commands.h"
#include "cli/import/findings.h"
#include "common/result.h"
#include "common/time.h"

namespace steward::cli::importing {

// The keys that an import makes for itself in the cluster. It copies no such key.
inline constexpr BytesView kFenceKey = "steward-import:running";
inline constexpr BytesView kBuildingPrefix = "steward-import:building:";

struct Key {
  Bytes name = {};
  kv::KeyType type = kv::KeyType::kString;
  std::uint64_t size = 0;         // as command_that_counts() returns it
  UnixMs deadline = 0;            // 0 means none.
  bool is_deadline_exact = true;  // Before version 7, Redis tells only the time to live.

  bool is_string() const { return type == kv::KeyType::kString; }
  bool is_stream() const { return type == kv::KeyType::kStream; }
  bool has_expired(UnixMs now) const { return deadline != 0 && deadline <= now; }
};

// It has at least one member, and a string counts as one. The pieces of a key follow each other.
// They may repeat members, except those of a list or a stream. A stream's members are its parts
// (stream_part.h).
struct Piece {
  Key key = {};
  std::vector<Bytes> words = {};  // A field precedes its value, and a member its score.
  std::size_t bytes = 0;          // of the words
  std::uint64_t rank = 0;         // the number of members in earlier pieces
  bool is_last = false;
  // If it is set, a walk from this position yields this key and all later ones.
  std::optional<std::uint64_t> position = {};

  std::size_t members() const { return words.size() / words_per_member(key.type); }
};

struct Walk {
  std::function<Status(Piece)> visit;  // An error ends the walk.
  std::uint64_t from = 0;
  bool needs_values = true;  // Otherwise strings may be empty, and deadlines may be missing.
  bool seeks_repeated_keys = false;
};

// The value of --database.
struct Database {
  std::optional<std::uint64_t> chosen = {};

  std::uint64_t number() const { return chosen.value_or(0); }
  void report_other(std::uint64_t other, Findings& findings) const {
    findings.add(chosen ? Finding::kOmittedDatabase : Finding::kFurtherDatabase,
                 "database " + std::to_string(other));
  }
};

// The reasons for which a copy may lack keys or writes. Each ends the import, unless the operator
// has given --allow-incomplete.
class Doubts {
 public:
  explicit Doubts(bool are_allowed) : are_allowed_(are_allowed) {}

  // Returns `reason` with the remedy, which is a sentence. An allowed reason only prints a warning.
  Status raise(const Error& reason, BytesView remedy);
  bool is_empty() const { return raised_.empty(); }

 private:
  bool are_allowed_;
  std::set<std::string> raised_;
};

class Source {
 public:
  virtual ~Source() = default;

  // An obstacle is in `findings` before the piece that has it is visited, except that a server's
  // deadlines on fields are found afterwards.
  virtual Status walk(const Walk& walk, Findings& findings) = 0;
  // Fails if the source shows a write since it was opened or last asked. It returns false if the
  // source's count of writes was reset in that time, which may hide one.
  virtual Result<bool> check_unchanged() = 0;
  virtual Doubts& doubts() = 0;
  // It is false after a warning that the source may lack keys or hide writes.
  virtual bool is_verified() const = 0;
  // No key with a later deadline has expired, by the source's clock or by this machine's.
  virtual UnixMs now() const = 0;
};

// Walks a source that has passed its check, so that any obstacle means that it has changed.
Status walk_again(Source& source, const Walk& walk);

Error source_has_changed(const std::string& evidence);

}  // namespace steward::cli::importing
