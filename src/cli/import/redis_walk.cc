#include "cli/import/redis_walk.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <span>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "cli/import/piece_cutter.h"
#include "cli/import/stream_reader.h"
#include "common/text.h"
#include "service/request/reply.h"

namespace steward::cli::importing {
namespace {

constexpr std::uint64_t kMostKeysOfScan = 1 << 16;
// A scan returns whole buckets of a hash table, so even COUNT 1 can yield about so many members.
constexpr std::uint64_t kMembersPerBucket = 8;

struct MeasuredKey {
  Key key;
  ReplySize reply;  // It is the size of the reply that holds the whole key.
  bool has_usage = false;
};

class RedisWalk {
 public:
  RedisWalk(RedisConnection& redis, const RedisReading& reading, const Walk& walk,
            Findings& findings)
      : redis_(redis),
        in_(redis.replies()),
        reading_(reading),
        walk_(walk),
        findings_(findings),
        cutter_(walk, findings) {}

  Status run() {
    redis_.send({"PEXPIRETIME", kFenceKey});
    tells_deadlines_ = !in_.line().starts_with("-ERR unknown command");
    std::uint64_t cursor = walk_.from;
    do {
      cutter_.mark(cursor);
      const std::uint64_t count = reading_.budget().keys_per_scan();
      redis_.send({"SCAN", std::to_string(cursor), "COUNT", std::to_string(count)});
      cursor = read_cursor();
      std::vector<MeasuredKey> keys = measure(describe(read_names()));
      read_values(keys);
    } while (cursor != 0 && goes_on());
    if (!cutter_.status()) return cutter_.status();
    return in_.ok() ? change_ : redis_.status();
  }

 private:
  bool goes_on() const { return in_.ok() && cutter_.status().ok() && change_.ok(); }

  void expect(bool makes_sense) {
    if (!makes_sense) in_.fail(bad_input("its reply makes no sense"));
  }

  std::uint64_t read_cursor() {
    expect(in_.array() == 2);
    const Bytes text = in_.bulk();
    std::uint64_t cursor = 0;
    const char* const end = text.data() + text.size();
    expect(std::from_chars(text.data(), end, cursor) == std::from_chars_result{end, {}});
    return cursor;
  }

  // If expiry shrinks the server's table, SCAN repeats some of the keys that it has just returned.
  std::vector<Bytes> read_names() {
    const std::unordered_set<Bytes> earlier = std::exchange(names_of_page_, {});
    const std::uint64_t count = in_.array();
    expect(count <= kMostKeysOfScan);
    std::vector<Bytes> names;
    for (std::uint64_t i = 0; i < count && in_.ok(); ++i) {
      Bytes name = in_.bulk(limits::kMaxKeyBytes);
      if (name.size() > limits::kMaxKeyBytes) {
        findings_.add(Finding::kLongKey, in_quotes(name));
      } else if (names_of_page_.insert(name).second && !earlier.contains(name)) {
        names.push_back(std::move(name));
      }
    }
    return names;
  }

  void ask_about(const std::vector<Bytes>& names) {
    for (const Bytes& name : names) {
      redis_.send({"TYPE", name});
      if (!walk_.needs_values) continue;
      redis_.send({tells_deadlines_ ? "PEXPIRETIME" : "PTTL", name});
      if (!tells_deadlines_) redis_.send({"TIME"});
    }
  }

  // Finds the types and the deadlines, and omits the keys that have gone.
  std::vector<Key> describe(std::vector<Bytes> names) {
    ask_about(names);
    std::vector<Key> keys;
    for (Bytes& name : names) {
      const std::string type_name = in_.simple();
      const std::int64_t time = walk_.needs_values ? in_.integer() : -1;
      const UnixMs origin = tells_deadlines_ || !walk_.needs_values ? 0 : redis_.read_time();
      if (!in_.ok() || type_name == "none" || time < -1) continue;
      if (const auto type = key_type_named(type_name)) {
        keys.push_back({.name = std::move(name),
                        .type = *type,
                        .deadline = time < 0 ? 0 : origin + static_cast<UnixMs>(time),
                        .is_deadline_exact = tells_deadlines_ || time < 0});
      } else {
        findings_.add(Finding::kOtherType,
                      in_quotes(name) + " (" + only_characters(type_name) + ")");
      }
    }
    return keys;
  }

  // The server may lack MEMORY USAGE, and the key may have gone.
  std::optional<std::uint64_t> read_usage() {
    const std::string reply = in_.line();
    if (reply == "$-1") return 0;
    if (!reply.starts_with(':')) return std::nullopt;
    return kv::parse_integer(BytesView(reply).substr(1));
  }

  // The cutter refuses a string above the limit by its size, so its value is never fetched.
  bool fetches(const Key& key) const {
    return !key.is_string() || (walk_.needs_values && key.size <= limits::kMaxValueBytes);
  }

  std::vector<MeasuredKey> measure(std::vector<Key> keys) {
    for (const Key& key : keys) {
      redis_.send({command_that_counts(key.type), key.name});
      if (key.is_string()) continue;
      redis_.send({"MEMORY", "USAGE", key.name, "SAMPLES", std::to_string(kMeasuredMembers)});
    }
    std::vector<MeasuredKey> measured;
    for (Key& key : keys) {
      key.size = static_cast<std::uint64_t>(in_.integer());
      const auto usage = key.is_string() ? std::nullopt : read_usage();
      const ReplySize reply = fetches(key) ? reply_size_of(key, usage) : ReplySize();
      measured.push_back({std::move(key), reply, usage.has_value()});
    }
    return measured;
  }

  // Returns how many of the first keys one pipeline reads whole. A string needs no pages.
  std::size_t length_of_pipeline(std::span<const MeasuredKey> keys) const {
    const ReadBudget budget = reading_.budget();
    ReplySize sum;
    std::size_t length = 0;
    for (const auto& [key, reply, has_usage] : keys) {
      sum = sum + reply;
      const bool fits = key.is_string() ? length == 0 || budget.admits(sum)
                                        : key.size <= kMembersPerPage && budget.admits(sum);
      if (!fits || key.is_stream()) break;
      ++length;
    }
    return length;
  }

  void read_values(std::span<MeasuredKey> keys) {
    while (!keys.empty() && goes_on()) {
      const std::size_t length = length_of_pipeline(keys);
      for (const MeasuredKey& one : keys.first(length)) ask_for_whole(one.key);
      for (MeasuredKey& one : keys.first(length)) read_whole(std::move(one.key));
      read_field_deadlines();
      if (length == 0) read_pages(keys.front());
      keys = keys.subspan(std::max<std::size_t>(length, 1));
    }
  }

  void ask_for_whole(const Key& key) {
    using enum kv::KeyType;
    if (key.type == kString && fetches(key)) redis_.send({"GET", key.name});
    if (key.type == kHash) redis_.send({"HGETALL", key.name});
    if (key.type == kSet) redis_.send({"SMEMBERS", key.name});
    if (key.type == kList) redis_.send({"LRANGE", key.name, "0", "-1"});
    if (key.type == kSortedSet) redis_.send({"ZRANGE", key.name, "0", "-1", "WITHSCORES"});
  }

  void read_whole(Key key) {
    if (!goes_on()) return;
    if (!key.is_string()) {
      cutter_.begin(key);
      read_members(key);
    } else {
      auto value = fetches(key) ? in_.bulk_or_null() : Bytes();
      if (!value) return;
      if (fetches(key)) key.size = value->size();
      cutter_.begin(std::move(key));
      cutter_.add(*std::move(value));
    }
    if (in_.ok()) cutter_.end();
  }

  // A scan ignores its COUNT if the collection has a compact encoding.
  bool is_scanned_at_once(const Key& key) {
    if (key.type == kv::KeyType::kList || key.is_stream()) return false;
    redis_.send({"OBJECT", "ENCODING", key.name});
    const std::string header = in_.line();
    if (!header.starts_with('$') || header == "$-1") return false;
    const std::string encoding = in_.line();
    return encoding != "hashtable" && encoding != "skiplist";
  }

  void refuse(const Key& key, const std::string& reason) {
    in_.fail(
        bad_input(fmt::format("reading the key {} could make the source evict keys, because {}",
                              in_quotes(key.name), reason)));
  }

  // One member may hold nearly all bytes of a collection, so only the whole size bounds a page.
  void check_whole(const MeasuredKey& measured) {
    if (reading_.budget().is_harmless(measured.reply.worst)) return;
    const std::string reason =
        measured.reply.worst == kUnknownBytes
            ? fmt::format(
                  "its size is unknown (MEMORY USAGE is refused, or the key is a stream or has "
                  "over {} members): run `CONFIG SET maxmemory-policy noeviction` there",
                  kMeasuredMembers)
            : fmt::format("too little of its maxmemory is free for a reply of up to {} KiB: {}",
                          measured.reply.worst >> 10, kRemedyForEviction);
    refuse(measured.key, reason + ", or accept the risk with --risk-evictions");
  }

  // Fails if even the smallest page of the collection is expected to exceed the budget.
  void check_smallest_page(const MeasuredKey& measured, std::uint64_t member_bytes) {
    const auto& [key, whole, has_usage] = measured;
    const ReadBudget budget = reading_.budget();
    if (!has_usage || budget.is_harmless(whole.expected)) return;
    const std::uint64_t least_members = key.type == kv::KeyType::kList ? 1 : kMembersPerBucket;
    if (budget.is_harmless(least_members * member_bytes) && !is_scanned_at_once(key)) return;
    refuse(key, fmt::format("too little of its maxmemory is free even for the smallest page: {}",
                            kRemedyForEviction));
  }

  void read_pages(const MeasuredKey& measured) {
    const auto& [key, whole, has_usage] = measured;
    std::uint64_t member_bytes = whole.expected / std::max<std::uint64_t>(key.size, 1);
    if (reading_.risks_evictions) {
      check_smallest_page(measured, member_bytes);
    } else {
      check_whole(measured);
    }
    if (!in_.ok()) return;
    cutter_.begin(key);
    if (key.is_stream()) return read_stream(measured, member_bytes);
    std::uint64_t next = 0;  // a rank or a cursor
    do {
      const std::uint64_t count = reading_.budget().members_per_page(key, whole, member_bytes);
      const std::uint64_t offset = in_.offset();
      if (key.type == kv::KeyType::kList) {
        const std::uint64_t end = next + count;
        redis_.send({"LRANGE", key.name, std::to_string(next), std::to_string(end - 1)});
        next = end < key.size ? end : 0;
      } else {
        redis_.send({command_that_scans(key.type), key.name, std::to_string(next), "COUNT",
                     std::to_string(count)});
        next = read_cursor();
      }
      const std::uint64_t members = std::max<std::uint64_t>(read_members(key), 1);
      // Pages shrink at once if the members grow, and at most double if they shrink.
      member_bytes = std::max((in_.offset() - offset) / members, member_bytes / 2);
      read_field_deadlines();
    } while (next != 0 && goes_on());
    if (in_.ok()) cutter_.end();
  }

  // Its count of entries may be right, so only expiry may end a stream without all its groups.
  void end_lost_stream(const Key& key) {
    redis_.send({"TIME"});
    if (key.has_expired(redis_.read_time())) return cutter_.end();
    change_ =
        source_has_changed("the stream " + in_quotes(key.name) + " or a group of it has gone");
  }

  void read_stream(const MeasuredKey& measured, std::uint64_t entry_bytes) {
    for (StreamReader reader(measured.key.name); !reader.is_done() && goes_on();) {
      const std::uint64_t count =
          reading_.budget().members_per_page(measured.key, measured.reply, entry_bytes);
      const std::uint64_t offset = in_.offset();
      redis_.send({}, reader.next_command(count));
      const kv::Value reply = in_.value();
      if (StreamReader::has_gone(reply)) return end_lost_stream(measured.key);
      if (reply.has_error()) in_.fail(bad_input("it answers: " + only_characters(reply.error())));
      auto parts = reader.take(reply, count);
      expect(parts.has_value());
      if (!in_.ok()) return;
      entry_bytes = std::max((in_.offset() - offset) / count, entry_bytes / 2);
      for (Bytes& part : *parts) cutter_.add(std::move(part));
    }
    if (in_.ok()) cutter_.end();
  }

  // Returns the number of members in the reply.
  std::uint64_t read_members(const Key& key) {
    const std::uint64_t words = in_.array();
    expect(words % words_per_member(key.type) == 0);
    const bool keeps_fields = reading_.seeks_field_deadlines && key.type == kv::KeyType::kHash;
    std::vector<Bytes> fields;
    for (std::uint64_t i = 0; i < words && goes_on(); ++i) {
      Bytes word = in_.bulk();
      if (keeps_fields && i % 2 == 0) fields.push_back(word);
      if (in_.ok()) cutter_.add(std::move(word));
      if (fields.size() == kMembersPerPage) ask_for_deadlines(key, std::exchange(fields, {}));
    }
    if (!fields.empty()) ask_for_deadlines(key, fields);
    return words / words_per_member(key.type);
  }

  void ask_for_deadlines(const Key& hash, const std::vector<Bytes>& fields) {
    redis_.send({"HPEXPIRETIME", hash.name, "FIELDS", std::to_string(fields.size())}, fields);
    asked_hashes_.push_back(hash.name);
  }

  // These replies follow all others of the pipeline.
  void read_field_deadlines() {
    for (const Bytes& name : std::exchange(asked_hashes_, {})) {
      if (!goes_on()) return;
      bool has_deadline = false;
      for (std::uint64_t left = in_.array(); left > 0 && in_.ok(); --left) {
        has_deadline |= in_.integer() > 0;
      }
      if (has_deadline && std::exchange(reported_hash_, name) != name) {
        findings_.add(Finding::kFieldDeadlines, in_quotes(name));
      }
    }
  }

  RedisConnection& redis_;
  RespReader& in_;
  const RedisReading& reading_;
  const Walk& walk_;
  Findings& findings_;
  PieceCutter cutter_;
  std::unordered_set<Bytes> names_of_page_;
  std::vector<Bytes> asked_hashes_;  // A reply to HPEXPIRETIME is outstanding for each.
  std::optional<Bytes> reported_hash_;
  Status change_;  // It is an error once the walk itself has seen the source change.
  bool tells_deadlines_ = true;
};

}  // namespace

Status walk_redis(RedisConnection& redis, const RedisReading& reading, const Walk& walk,
                  Findings& findings) {
  return RedisWalk(redis, reading, walk, findings).run();
}

}  // namespace steward::cli::importing
