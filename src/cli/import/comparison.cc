#include "cli/import/comparison.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "cli/import/inspection.h"
#include "cli/import/stream_part.h"
#include "process/output.h"
#include "service/request/scores.h"
#include "service/request/stream_id.h"

namespace steward::cli::importing {
namespace {

constexpr int kMostComparisons = 3;

// Each has the ID at position 2, and then the fields.
std::vector<kv::Command> entries_in(const Piece& of_stream) {
  std::vector<kv::Command> entries;
  for (const Bytes& word : of_stream.words) {
    const StreamPart part = StreamPart::decode(word);
    if (part.is_entry()) entries.push_back(part.command());
  }
  return entries;
}

kv::Command lookup_of_entries(const Piece& piece) {
  const std::vector<kv::Command> entries = entries_in(piece);
  if (entries.empty()) return command_of({"XRANGE", piece.key.name, "+", "-"});
  return command_of({"XRANGE", piece.key.name, entries.front().args(2), entries.back().args(2),
                     "COUNT", std::to_string(entries.size())});
}

bool is_same_entry(const kv::Command& added, const kv::Value& found) {
  const auto& parts = found.array().values();
  return parts.size() == 2 &&
         kv::StreamId::parse(parts[0].bulk()) == kv::StreamId::parse(added.args(2)) &&
         std::ranges::equal(added.args() | std::views::drop(StreamPart::kFirstField),
                            parts[1].array().values(), {}, {}, &kv::Value::bulk);
}

kv::Command lookup_of(const Piece& piece) {
  if (piece.key.is_stream()) return lookup_of_entries(piece);
  using enum kv::KeyType;
  const Key& key = piece.key;
  if (key.type == kString) return command_of({"GET", key.name});
  if (key.type == kList) {
    return command_of({"LRANGE", key.name, std::to_string(piece.rank),
                       std::to_string(piece.rank + piece.members() - 1)});
  }
  const BytesView of_sets = key.type == kSet ? "SMISMEMBER" : "ZMSCORE";
  kv::Command command = command_of({key.type == kHash ? "HMGET" : of_sets, key.name});
  for (std::size_t i = 0; i < piece.words.size(); i += words_per_member(key.type)) {
    command.add_args(piece.words[i]);
  }
  return command;
}

void ask_about(const Piece& piece, Commands& commands) {
  const Key& key = piece.key;
  commands.push_back(lookup_of(piece));
  if (!piece.is_last) return;
  commands.push_back(command_of({"PEXPIRETIME", key.name}));
  if (!key.is_string()) commands.push_back(command_of({command_that_counts(key.type), key.name}));
}

// `word` is the last one of a member.
bool confirms(const kv::Value& reply, kv::KeyType type, const Bytes& word) {
  if (type == kv::KeyType::kSet) return reply.integer() == 1;
  if (type != kv::KeyType::kSortedSet) return reply.has_bulk() && reply.bulk() == word;
  return reply.has_real() && kv::parse_score(reply.real()) == kv::parse_score(word);
}

bool has_same_members(const Piece& piece, const kv::Value& reply) {
  const kv::KeyType type = piece.key.type;
  if (piece.key.is_string()) return confirms(reply, type, piece.words.front());
  if (piece.key.is_stream()) {
    return std::ranges::equal(entries_in(piece), reply.array().values(), is_same_entry);
  }
  if (std::cmp_not_equal(reply.array().values_size(), piece.members())) return false;
  std::size_t end = 0;
  for (const kv::Value& one : reply.array().values()) {
    end += words_per_member(type);
    if (!confirms(one, type, piece.words[end - 1])) return false;
  }
  return true;
}

// Returns what differs, or null.
const char* difference_in(const Piece& piece, const kv::Response& response, int first) {
  const Key& key = piece.key;
  if (!has_same_members(piece, response.values(first))) return "value";
  if (!piece.is_last) return nullptr;
  const auto deadline =
      static_cast<UnixMs>(std::max<std::int64_t>(response.values(first + 1).integer(), 0));
  const UnixMs distance = std::max(deadline, key.deadline) - std::min(deadline, key.deadline);
  if (distance > (key.is_deadline_exact ? 0 : kInexactDeadlineMs)) return "deadline";
  const bool has_same_size =
      key.is_string() || std::cmp_equal(response.values(first + 2).integer(), key.size);
  return has_same_size ? nullptr : "size";
}

Result<Tally> compare_once(Source& source, Target& target, const Tally& copied) {
  const auto judge = [&source](const Piece& piece, const kv::Response& response, int first,
                               UnixMs now) -> Status {
    const char* const difference = difference_in(piece, response, first);
    if (difference == nullptr || piece.key.has_expired(std::max(now, source.now()))) return {};
    return source_has_changed(std::string("the ") + difference + " of the key " +
                              in_quotes(piece.key.name) +
                              " differs, unless a client has changed it in the cluster");
  };
  ImportProgress progress("comparing", copied.bytes());
  Tally tally(copied.start());
  Status same = inspect(source, target, {ask_about, judge}, tally, progress);
  if (same && !tally.has_same_keys(copied, source.now())) {
    same = source_has_changed("it no longer lists the same keys");
  }
  if (!same) return same.error();
  return tally;
}

}  // namespace

Result<Tally> compare_sides(Source& source, Target& target, const Tally& copied) {
  // A reset of the source's count until now does no harm, because the comparison follows.
  if (const auto early = source.check_unchanged(); !early) return early.error();
  for (int i = 0; i < kMostComparisons; ++i) {
    if (i > 0) process::remark("the source has saved or restarted, so it is compared again\n");
    auto tally = compare_once(source, target, copied);
    if (!tally) return tally;
    const auto is_certain = source.check_unchanged();
    if (!is_certain) return is_certain.error();
    if (*is_certain) return tally;
  }
  return Error{ErrorCode::kCorrupt,
               "the source has saved or restarted during each comparison, which can hide writes: "
               "stop its writers and any job that runs BGSAVE, and repeat the import"};
}

}  // namespace steward::cli::importing
