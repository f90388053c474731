#include "cli/import/redis_walk.h"

#include <algorithm>
#include <charconv>
#include <span>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "cli/import/piece_cutter.h"
#include "common/text.h"

namespace steward::cli::importing {
namespace {

constexpr BytesView kKeysPerScan = "1000";
constexpr std::uint64_t kMostKeysOfScan = 1 << 16;
// These bound the replies that the server has to buffer. A larger collection is read in pages.
constexpr std::uint64_t kMembersPerPage = 1024;
constexpr std::uint64_t kMembersPerPipeline = 4096;
constexpr std::uint64_t kStringBytesPerMember = 1024;

bool needs_pages(const Key& key) { return !key.is_string() && key.size > kMembersPerPage; }

class RedisWalk {
 public:
  RedisWalk(RedisConnection& redis, bool has_long_strings, const Walk& walk, Findings& findings)
      : redis_(redis),
        in_(redis.replies()),
        has_long_strings_(has_long_strings),
        walk_(walk),
        findings_(findings),
        cutter_(walk, findings) {}

  Status run() {
    redis_.send({"PEXPIRETIME", kFenceKey});
    tells_deadlines_ = !in_.line().starts_with("-ERR unknown command");
    std::uint64_t cursor = walk_.from;
    do {
      cutter_.mark(cursor);
      redis_.send({"SCAN", std::to_string(cursor), "COUNT", kKeysPerScan});
      cursor = read_cursor();
      std::vector<Key> keys = describe(read_names());
      measure(keys);
      read_values(keys);
    } while (cursor != 0 && goes_on());
    return cutter_.status() ? redis_.status() : cutter_.status();
  }

 private:
  bool goes_on() const { return in_.ok() && cutter_.status().ok(); }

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

  void measure(std::span<Key> keys) {
    const auto needs_size = [this](const Key& key) {
      return !key.is_string() || !walk_.needs_values || has_long_strings_;
    };
    for (const Key& key : keys) {
      if (needs_size(key)) redis_.send({command_that_counts(key.type), key.name});
    }
    for (Key& key : keys) {
      if (needs_size(key)) key.size = static_cast<std::uint64_t>(in_.integer());
    }
  }

  void read_values(std::span<Key> keys) {
    while (!keys.empty() && goes_on()) {
      std::size_t asked = 0;
      std::uint64_t members = 0;
      while (asked < keys.size() && members < kMembersPerPipeline && !needs_pages(keys[asked])) {
        const Key& key = keys[asked++];
        members += key.is_string() ? key.size / kStringBytesPerMember : key.size;
        ask_for_whole(key);
      }
      for (Key& key : keys.first(asked)) read_whole(std::move(key));
      if (asked == 0) read_pages(keys[asked++]);
      keys = keys.subspan(asked);
    }
  }

  void ask_for_whole(const Key& key) {
    using enum kv::KeyType;
    if (key.type == kString && walk_.needs_values) redis_.send({"GET", key.name});
    if (key.type == kHash) redis_.send({"HGETALL", key.name});
    if (key.type == kSet) redis_.send({"SMEMBERS", key.name});
    if (key.type == kList) redis_.send({"LRANGE", key.name, "0", "-1"});
    if (key.type == kSortedSet) redis_.send({"ZRANGE", key.name, "0", "-1", "WITHSCORES"});
  }

  void read_whole(Key key) {
    if (!goes_on()) return;
    const kv::KeyType type = key.type;
    if (type != kv::KeyType::kString) {
      cutter_.begin(std::move(key));
      read_members(type);
    } else {
      auto value = walk_.needs_values ? in_.bulk_or_null() : Bytes();
      if (!value) return;
      if (walk_.needs_values) key.size = value->size();
      cutter_.begin(std::move(key));
      cutter_.add(*std::move(value));
    }
    if (in_.ok()) cutter_.end();
  }

  void read_pages(const Key& key) {
    cutter_.begin(key);
    std::uint64_t next = 0;  // a rank or a cursor
    do {
      if (key.type == kv::KeyType::kList) {
        const std::uint64_t end = next + kMembersPerPage;
        redis_.send({"LRANGE", key.name, std::to_string(next), std::to_string(end - 1)});
        next = end < key.size ? end : 0;
      } else {
        redis_.send({command_that_scans(key.type), key.name, std::to_string(next), "COUNT",
                     std::to_string(kMembersPerPage)});
        next = read_cursor();
      }
      read_members(key.type);
    } while (next != 0 && goes_on());
    if (in_.ok()) cutter_.end();
  }

  void read_members(kv::KeyType type) {
    const std::uint64_t words = in_.array();
    expect(words % words_per_member(type) == 0);
    for (std::uint64_t i = 0; i < words && goes_on(); ++i) {
      Bytes word = in_.bulk();
      if (in_.ok()) cutter_.add(std::move(word));
    }
  }

  RedisConnection& redis_;
  RespReader& in_;
  const bool has_long_strings_;
  const Walk& walk_;
  Findings& findings_;
  PieceCutter cutter_;
  std::unordered_set<Bytes> names_of_page_;
  bool tells_deadlines_ = true;
};

}  // namespace

Status walk_redis(RedisConnection& redis, bool has_long_strings, const Walk& walk,
                  Findings& findings) {
  return RedisWalk(redis, has_long_strings, walk, findings).run();
}

}  // namespace steward::cli::importing
