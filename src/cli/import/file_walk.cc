#include "cli/import/file_walk.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "cli/cluster/command_file.h"
#include "cli/import/piece_cutter.h"
#include "cli/import/repeated_keys.h"
#include "cli/import/stream_part.h"
#include "process/output.h"
#include "service/request/reply.h"
#include "service/request/words.h"

namespace steward::cli::importing {
namespace {

constexpr std::uint64_t kBytesBetweenPositions = 64 << 10;
constexpr std::size_t kLongestCommandName = 64;

// The first two words of a command. At the end of the file, or after a failure, it has no name.
struct Head {
  std::uint64_t offset = 0;
  std::string name = {};  // in lower case
  Bytes key = {};
  std::uint64_t rest = 0;  // the number of further words

  bool is(BytesView command, BytesView on_key) const { return name == command && key == on_key; }
};

Head read_head(RespReader& in) {
  // Redis writes annotations, such as timestamps, on lines that begin with '#'.
  while (in.peek() == '#' || in.peek() == '\r' || in.peek() == '\n') in.line();
  Head head{.offset = in.offset()};
  if (!in.peek()) return head;
  const std::uint64_t words = in.array();
  if (words > 0) head.name = kv::lower_case(in.bulk(kLongestCommandName));
  if (words > 1) head.key = in.bulk(limits::kMaxKeyBytes);
  if (words > 2) head.rest = words - 2;
  if (head.name.empty()) in.fail(bad_input("a command has no name"));
  if (!in.ok()) head.name.clear();
  return head;
}

std::optional<kv::KeyType> type_added_by(BytesView command) {
  if (command == "hset" || command == "hmset") return kv::KeyType::kHash;
  if (command == "sadd") return kv::KeyType::kSet;
  if (command == "rpush") return kv::KeyType::kList;
  return command == "zadd" ? std::optional(kv::KeyType::kSortedSet) : std::nullopt;
}

// Each method begins at the command in `head_`, and leaves the next unread one there.
class FileWalk {
 public:
  FileWalk(const CommandInput& input, const Walk& walk, Findings& findings, NameVisitor note_name)
      : input_(input),
        findings_(findings),
        in_(input.read),
        cutter_(walk, findings),
        note_name_(std::move(note_name)) {
    if (walk.from > 0) database_ = input.database.number();
    go_to(walk.from);
  }

  Status run() {
    while (!head_.name.empty() && goes_on()) {
      if (head_.name == "select") {
        read_select();
      } else if (head_.name == "function" && kv::lower_case(head_.key) == "load") {
        findings_.add(Finding::kFunctions, fmt::format("a library at byte {}", head_.offset));
        skip_command();
      } else if (head_.name == "echo" && input_.state != BackupState::kUnmarked) {
        skip_command();
      } else {
        read_key();
      }
    }
    if (in_.ok() || is_at_cut()) return cutter_.status();
    const Error& error = in_.status().error();
    return Error{error.code,
                 fmt::format("{}, at byte {}: {}", input_.name, head_.offset, error.message)};
  }

 private:
  bool goes_on() const { return in_.ok() && cutter_.status().ok(); }
  bool is_at_cut() const { return input_.state == BackupState::kCut && in_.has_met_end(); }
  bool is_wanted() const { return database_.value_or(0) == input_.database.number(); }

  void advance() { head_ = in_.ok() ? read_head(in_) : Head{.offset = head_.offset}; }

  void go_to(std::uint64_t offset) {
    in_.seek(offset);
    advance();
  }

  void skip_command() {
    for (std::uint64_t i = 0; i < head_.rest && in_.ok(); ++i) in_.bulk(0);
    advance();
  }

  void expect(bool is_in_order) {
    if (is_in_order) return;
    if (head_.name.empty()) {
      return in_.fail(bad_input("the backup ends within a collection, so it is incomplete"));
    }
    in_.fail(bad_input(fmt::format(
        "a backup or a rewrite has no such command {} here. If this is an append-only file, it has "
        "writes since its last rewrite: stop the writers and run BGREWRITEAOF, or import from the "
        "running server",
        in_quotes(head_.name))));
  }

  // A rewrite has each database once, in order. Before version 7, Redis appends later writes to the
  // same file, and begins them with another SELECT.
  void read_select() {
    const std::int64_t number = kv::parse_integer(head_.key).value_or(-1);
    const auto next = static_cast<std::uint64_t>(number);
    expect(head_.rest == 0 && number >= 0 && (!database_ || next > *database_));
    database_ = next;
    has_reported_database_ = false;
    advance();
  }

  void read_key() {
    database_ = database_.value_or(0);
    if (!is_wanted() && !std::exchange(has_reported_database_, true)) {
      input_.database.report_other(*database_, findings_);
    }
    if (is_wanted() && head_.offset >= marked_ + kBytesBetweenPositions) {
      cutter_.mark(marked_ = head_.offset);
    }
    if (head_.name == "set") return read_string();
    read_collection();
  }

  UnixMs read_time() {
    const auto time = kv::parse_integer(in_.bulk());
    expect(time.has_value());
    return static_cast<UnixMs>(std::max<std::int64_t>(time.value_or(0), 1));
  }

  void read_deadline(Key& key) {
    if (!head_.is("pexpireat", key.name)) return;
    expect(head_.rest == 1);
    key.deadline = read_time();
    advance();
  }

  // Returns false if the key is left out.
  bool begin(const Key& key) {
    if (!in_.ok() || !is_wanted()) return false;
    if (note_name_ && key.name.size() <= limits::kMaxKeyBytes) note_name_(key.name);
    if (key.has_expired(input_.now)) {
      findings_.add(Finding::kExpiredKey, in_quotes(key.name));
      return false;
    }
    cutter_.begin(key);
    return true;
  }

  void read_string() {
    expect(head_.rest == 1 || head_.rest == 3);
    Bytes value = in_.bulk();
    Key key{.name = head_.key, .size = value.size()};
    if (head_.rest == 3) {
      expect(kv::lower_case(in_.bulk()) == "pxat");
      key.deadline = read_time();
    }
    advance();
    read_deadline(key);
    if (!begin(key)) return;
    cutter_.add(std::move(value));
    cutter_.end();
  }

  // Returns nullopt if the next command is not on this stream. Of an entry far above the limit, it
  // keeps only enough to show that.
  std::optional<StreamPart> read_part(BytesView key) {
    const bool is_on_key = kv::has_word("xadd xsetid xclaim", head_.name) && head_.key == key;
    if (!is_on_key && head_.name != "xgroup") return std::nullopt;
    expect(head_.rest > 0);
    kv::Command command;
    command.add_args(head_.name);
    command.add_args(head_.key);
    for (std::uint64_t i = 0, bytes = 0; i < head_.rest && in_.ok(); ++i) {
      Bytes word = in_.bulk();
      if (bytes > 2 * limits::kMaxValueBytes) continue;
      bytes += word.size() + 1;
      command.add_args(std::move(word));
    }
    std::optional<StreamPart> part;
    if (in_.ok()) expect(part.emplace(std::move(command)).rebuilds(key));
    advance();
    return part;
  }

  // The size, the deadline and, in a backup, the name follow the members. It therefore skips the
  // members first, and then returns to them.
  void read_collection() {
    Key key{.name = head_.key};
    const bool is_temporary = head_.name == "del";
    if (is_temporary) {
      expect(head_.rest == 0 && key.name.ends_with(kTemporaryKeySuffix));
      advance();
    }
    const std::uint64_t first = head_.offset;
    const Bytes written_name = key.name;
    head_.is("xadd", key.name) ? count_entries(key) : count_members(key);
    if (skip_hash_with_deadlines(key)) return;
    expect(key.size > 0 || key.is_stream());
    if (is_temporary) {
      // The key changed while the backup read it.
      if (head_.is("del", key.name) && head_.rest == 0) return advance();
      expect(head_.is("rename", key.name) && head_.rest == 1);
      key.name = in_.bulk(limits::kMaxKeyBytes);
      advance();
    }
    if (is_at_cut()) return;  // The cut may have removed the deadline.
    read_deadline(key);
    if (!begin(key)) return;
    const std::uint64_t end = head_.offset;
    go_to(first);
    key.is_stream() ? read_parts(written_name) : read_members(key);
    go_to(end);
  }

  void count_members(Key& key) {
    key.type = type_added_by(head_.name).value_or(kv::KeyType::kHash);
    const std::size_t width = words_per_member(key.type);
    while (type_added_by(head_.name) == key.type && head_.key == key.name) {
      expect(head_.rest > 0 && head_.rest % width == 0);
      key.size += head_.rest / width;
      skip_command();
    }
  }

  void count_entries(Key& key) {
    key.type = kv::KeyType::kStream;
    while (const auto part = read_part(key.name)) key.size += part->is_entry() ? 1U : 0U;
  }

  void read_parts(BytesView key) {
    for (auto part = read_part(key); part && goes_on(); part = read_part(key)) {
      cutter_.add(part->encode());
    }
    if (in_.ok()) cutter_.end();
  }

  bool skip_hash_with_deadlines(const Key& key) {
    if (!head_.is("hpexpireat", key.name) && !head_.is("hsetex", key.name)) return false;
    if (is_wanted()) findings_.add(Finding::kFieldDeadlines, in_quotes(key.name));
    while (head_.key == key.name && kv::has_word("hmset hpexpireat hsetex pexpireat", head_.name)) {
      skip_command();
    }
    return true;
  }

  void read_members(const Key& key) {
    const std::size_t width = words_per_member(key.type);
    for (std::uint64_t i = 0; i < key.size && goes_on(); ++i) {
      if (head_.rest == 0) advance();
      expect(head_.rest >= width);
      head_.rest -= width;
      Bytes first = in_.bulk();
      if (key.type == kv::KeyType::kSortedSet) cutter_.add(in_.bulk());
      cutter_.add(std::move(first));
      if (key.type == kv::KeyType::kHash) cutter_.add(in_.bulk());
    }
    if (in_.ok()) cutter_.end();
  }

  const CommandInput& input_;
  Findings& findings_;
  RespReader in_;
  PieceCutter cutter_;
  const NameVisitor note_name_;  // It may be empty.
  Head head_;
  std::optional<std::uint64_t> database_;  // It is unset before the first key or SELECT.
  bool has_reported_database_ = false;
  std::uint64_t marked_ = 0;
};

}  // namespace

Status walk_file(const CommandInput& input, const Walk& walk, Findings& findings) {
  if (!walk.seeks_repeated_keys) return FileWalk(input, walk, findings, {}).run();
  int passes = 0;
  const auto list = [&](const NameVisitor& note_name) {
    if (++passes == 1) return FileWalk(input, walk, findings, note_name).run();
    process::remark("looking for keys that the file writes twice (pass {})\n", passes);
    Findings known;
    return FileWalk(input, {[](const Piece&) { return Status(); }}, known, note_name).run();
  };
  return find_repeated_keys(list, findings);
}

bool has_writes(const RespReader::Input& input) {
  RespReader in(input);
  Head head = read_head(in);
  while (head.name == "select" && head.rest == 0) head = read_head(in);
  return !head.name.empty() || !in.ok();
}

}  // namespace steward::cli::importing
