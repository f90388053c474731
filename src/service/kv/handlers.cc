#include "service/kv/handlers.h"

#include <google/protobuf/io/coded_stream.h>

#include <cerrno>
#include <cstdlib>
#include <limits>
#include <string>
#include <vector>

#include "service/kv/command_table.h"
#include "service/kv/glob.h"
#include "service/kv/keyspace.h"
#include "service/kv/kv_store.h"
#include "service/kv/reply.h"
#include "service/kv/set_options.h"
#include "service/kv/storing.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

// One call of SCAN returns no more keys than this many bytes hold, or one bucket.
constexpr std::size_t kScanBytes = 256 << 10;

// Matches keys and counts the work, in units of about a nanosecond. Results of updates depend on
// these prices, so they follow from sizes alone, whatever the matcher makes of them.
class Search {
 public:
  Search(const Keyspace& map, BytesView pattern, std::uint64_t& work)
      : map_(map),
        glob_(pattern),
        per_key_(map.uses_records() && map.size() > kLikelyCached ? kPerKeyOnDisk : kPerKey),
        per_byte_(2 + pattern.size() / 64),
        work_(work) {
    work_ += kPerPatternByte * pattern.size();
  }

  std::uint64_t least_work(std::uint64_t keys) const { return keys * per_key_; }

  bool finds(BytesView key) {
    work_ += per_key_ + per_byte_ * key.size();
    if (!glob_.matches(key)) return false;
    if (map_.has_deadlines()) work_ += kPerKeyOnDisk;
    return !map_.has_expired(key);
  }

 private:
  static constexpr std::uint64_t kPerPatternByte = 256;
  static constexpr std::uint64_t kPerKey = 64;
  static constexpr std::uint64_t kPerKeyOnDisk = 1024;
  static constexpr std::uint64_t kLikelyCached = 1 << 16;  // keys

  const Keyspace& map_;
  Glob glob_;
  std::uint64_t per_key_;
  std::uint64_t per_byte_;
  std::uint64_t& work_;
};

// Exact sizes, so that no value is copied for a reply that is then thrown away.
std::size_t field_bytes(std::size_t content) {
  return 1 + google::protobuf::io::CodedOutputStream::VarintSize64(content) + content;
}
std::size_t encoded_bytes(const Keyspace& map, BytesView key) {
  return field_bytes(map.length(key).value_or(0));
}

// INCR and its family: adds `change` to the integer at the key.
void change_integer(Keyspace& map, const Call& call, std::int64_t change, Value& reply) {
  constexpr std::size_t kLongestInteger = 20;
  if (map.length(key_of(call)) > kLongestInteger) return set_error(reply, kNotAnInteger);
  const auto old_value = parse_integer(map.get(key_of(call)).value_or("0"));
  if (!old_value) return set_error(reply, kNotAnInteger);
  std::int64_t value = 0;
  if (__builtin_add_overflow(*old_value, change, &value)) {
    return set_error(reply, "ERR increment or decrement would overflow");
  }
  if (store(map, key_of(call), std::to_string(value), reply)) set_integer(reply, value);
}

bool condition_holds(const Keyspace& map, BytesView key, const SetOptions& options) {
  if (options.only_equal_to != nullptr) return has_value(map, key, *options.only_equal_to);
  return !options.is_conditional() || map.length(key).has_value() == options.only_present;
}

struct ScanOptions {
  std::string_view pattern = "*";
  std::string type = "string";
  std::int64_t count = 10;
};

// False with the error in `reply`.
bool parse_scan_options(const Command& command, ScanOptions& options, Value& reply) {
  for (int i = 2; i < command.args_size(); i += 2) {
    const std::string word = lower_case(command.args(i));
    const bool has_operand = i + 1 < command.args_size();
    if (word == "count" && has_operand) {
      const auto count = parse_integer(command.args(i + 1));
      if (!count) return set_error(reply, kNotAnInteger), false;
      if (*count < 1) return set_error(reply, kSyntaxError), false;
      options.count = *count;
    } else if (word == "match" && has_operand) {
      options.pattern = command.args(i + 1);
      if (options.pattern.size() > limits::kMaxKeyBytes) {
        return set_error(reply, kPatternTooLarge), false;
      }
    } else if (word == "type" && has_operand) {
      options.type = lower_case(command.args(i + 1));
    } else {
      return set_error(reply, kSyntaxError), false;
    }
  }
  return true;
}

// Unsigned decimal in the way of strtoul as Redis uses it for cursors.
std::optional<std::uint64_t> parse_cursor(const std::string& text) {
  const bool blank =
      !text.empty() && std::string_view(" \t\n\v\f\r").find(text[0]) != std::string_view::npos;
  if (blank) return std::nullopt;
  char* end = nullptr;
  errno = 0;
  const std::uint64_t cursor = std::strtoull(text.c_str(), &end, 10);
  if (*end != '\0' || errno == ERANGE) return std::nullopt;
  return cursor;
}

// A cursor is the number of a bucket; or, counted from behind these, the upper part of a position:
// few enough bits for clients that hold it in a double.
constexpr unsigned kCursorShift = 16;

std::uint64_t cursor_at(std::uint64_t position) {
  return Keyspace::kBuckets + (position >> kCursorShift);
}

std::optional<std::uint64_t> position_of(const Keyspace& map, std::uint64_t cursor) {
  if (cursor < Keyspace::kBuckets) return cursor << Keyspace::kBucketShift;
  if (!map.uses_records() || cursor > cursor_at(~0ULL)) return std::nullopt;
  return (cursor - Keyspace::kBuckets) << kCursorShift;
}

}  // namespace

void run_get(const Keyspace& map, const Call& call, Value& reply) {
  if (encoded_bytes(map, key_of(call)) > call.reply_budget) return set_error(reply, kReplyTooLarge);
  set_value(reply, map.get(key_of(call)));
}

void run_exists(const Keyspace& map, const Call& call, Value& reply) {
  std::int64_t found = 0;
  for (int i = 1; i < call.command.args_size(); ++i) {
    if (map.length(call.command.args(i))) ++found;
  }
  set_integer(reply, found);
}

void run_mget(const Keyspace& map, const Call& call, Value& reply) {
  std::size_t bytes = 0;
  for (int i = 1; i < call.command.args_size(); ++i) {
    bytes += field_bytes(encoded_bytes(map, call.command.args(i)));
  }
  if (field_bytes(bytes) > call.reply_budget) return set_error(reply, kReplyTooLarge);
  Values& values = *reply.mutable_array();
  for (int i = 1; i < call.command.args_size(); ++i) {
    set_value(*values.add_values(), map.get(call.command.args(i)));
  }
}

void run_strlen(const Keyspace& map, const Call& call, Value& reply) {
  set_integer(reply, static_cast<std::int64_t>(map.length(key_of(call)).value_or(0)));
}

void run_type(const Keyspace& map, const Call& call, Value& reply) {
  reply.set_simple(map.length(key_of(call)) ? "string" : "none");
}

void run_dbsize(const Keyspace& map, const Call& /*call*/, Value& reply) {
  set_integer(reply, static_cast<std::int64_t>(map.size()));
}

// Keys never change their position, and those of one cursor are returned together, so a full
// iteration sees every key that stays.
void run_scan(const Keyspace& map, const Call& call, Value& reply) {
  const auto cursor = parse_cursor(call.command.args(1));
  if (!cursor) return set_error(reply, "ERR invalid cursor");
  ScanOptions options;
  if (!parse_scan_options(call.command, options, reply)) return;
  Values& parts = *reply.mutable_array();
  Value& next = *parts.add_values();
  Values& keys = *parts.add_values()->mutable_array();
  std::int64_t seen = 0;
  std::size_t bytes = 0;
  const auto enough = [&] {
    const bool tired = map.uses_records() && seen > 0 && call.work >= kMaxRequestWork;
    return tired || seen >= options.count || bytes >= kScanBytes;
  };
  std::uint64_t last = 0;
  std::uint64_t goes_on_at = 0;
  Search search(map, options.pattern, call.work);
  const auto visit = [&](RecordKey key) {
    if (enough() && cursor_at(key.position) != cursor_at(last)) {
      goes_on_at = cursor_at(key.position);
      return false;
    }
    last = key.position;
    ++seen;
    if (!search.finds(key.name) || options.type != "string") return true;
    keys.add_values()->set_bulk(Bytes(key.name));
    bytes += key.name.size();
    return true;
  };
  if (const auto from = position_of(map, *cursor)) map.scan(*from, visit);
  if (!map.uses_records() && enough())
    goes_on_at = ((last >> Keyspace::kBucketShift) + 1) % Keyspace::kBuckets;
  next.set_bulk(std::to_string(goes_on_at));
}

void run_keys(const Keyspace& map, const Call& call, Value& reply) {
  if (call.command.args(1).size() > limits::kMaxKeyBytes) {
    return set_error(reply, kPatternTooLarge);
  }
  Values& keys = *reply.mutable_array();
  std::size_t bytes = 0;
  Search search(map, call.command.args(1), call.work);
  if (search.least_work(map.size()) > call.search_budget) return set_error(reply, kSearchTooLong);
  const std::uint64_t work_before = call.work;
  const auto is_too_long = [&] { return call.work - work_before > call.search_budget; };
  std::uint64_t last = 0;
  map.scan(0, [&](RecordKey key) {
    if (is_too_long()) return false;
    if (std::exchange(last, key.position) != key.position && bytes > call.reply_budget)
      return false;
    if (!search.finds(key.name)) return true;
    keys.add_values()->set_bulk(Bytes(key.name));
    bytes += key.name.size();
    return true;
  });
  if (is_too_long()) set_error(reply, kSearchTooLong);
}

void run_set(Keyspace& map, const Call& call, Value& reply) {
  const auto options = parse_set_options(call.command, call.setting.rules);
  if (!options) return set_error(reply, kSyntaxError);
  std::optional<UnixMs> deadline;
  if (options->time != nullptr) {
    deadline = parse_deadline(map, call, *options->time, options->unit, Times::kPositive, reply);
    if (!deadline) return;
  }
  const bool refused = !condition_holds(map, key_of(call), *options);
  if (options->get || refused)
    set_value(reply, options->get ? map.get(key_of(call)) : std::nullopt);
  if (refused || !store(map, key_of(call), call.command.args(2), reply)) return;
  if (deadline) {
    expire_at(map, call, *deadline);
  } else if (!options->keeps_deadline) {
    map.set_deadline(key_of(call), std::nullopt);
  }
  if (!options->get) set_ok(reply);
}

void run_del(Keyspace& map, const Call& call, Value& reply) {
  std::int64_t erased = 0;
  for (int i = 1; i < call.command.args_size(); ++i) {
    if (map.erase(call.command.args(i))) ++erased;
  }
  set_integer(reply, erased);
}

void run_mset(Keyspace& map, const Call& call, Value& reply) {
  if (call.command.args_size() % 2 == 0) {
    return set_error(reply, "ERR wrong number of arguments for 'mset' command");
  }
  std::vector<Keyspace::Pair> pairs;
  for (int i = 1; i < call.command.args_size(); i += 2) {
    pairs.emplace_back(call.command.args(i), call.command.args(i + 1));
  }
  if (!store(map, pairs, reply)) return;
  for (const auto& [key, value] : pairs) map.set_deadline(key, std::nullopt);
  set_ok(reply);
}

void run_incr(Keyspace& map, const Call& call, Value& reply) {
  change_integer(map, call, 1, reply);
}

void run_decr(Keyspace& map, const Call& call, Value& reply) {
  change_integer(map, call, -1, reply);
}

void run_incrby(Keyspace& map, const Call& call, Value& reply) {
  const auto change = parse_integer(call.command.args(2));
  if (!change) return set_error(reply, kNotAnInteger);
  change_integer(map, call, *change, reply);
}

void run_decrby(Keyspace& map, const Call& call, Value& reply) {
  const auto change = parse_integer(call.command.args(2));
  if (!change) return set_error(reply, kNotAnInteger);
  if (*change == std::numeric_limits<std::int64_t>::min()) {
    return set_error(reply, "ERR decrement would overflow");
  }
  change_integer(map, call, -*change, reply);
}

void run_append(Keyspace& map, const Call& call, Value& reply) {
  const auto length = map.length(key_of(call));
  const Bytes& suffix = call.command.args(2);
  const std::size_t size = length.value_or(0) + suffix.size();
  if (size > limits::kMaxValueBytes) return set_error(reply, kValueTooLarge);
  const std::size_t added = suffix.size() + (length ? 0 : key_of(call).size());
  if (!map.has_room(added)) return set_error(reply, kOutOfMemory);
  if (!map.append(key_of(call), suffix)) return set_error(reply, kPageFull);
  set_integer(reply, static_cast<std::int64_t>(size));
}

void run_getset(Keyspace& map, const Call& call, Value& reply) {
  set_value(reply, map.get(key_of(call)));
  replace(map, key_of(call), call.command.args(2), reply);
}

void run_getdel(Keyspace& map, const Call& call, Value& reply) {
  set_value(reply, map.get(key_of(call)));
  map.erase(key_of(call));
}

void run_setnx(Keyspace& map, const Call& call, Value& reply) {
  if (map.length(key_of(call))) return set_integer(reply, 0);
  if (store(map, key_of(call), call.command.args(2), reply)) set_integer(reply, 1);
}

void run_flushall(Keyspace& map, const Call& call, Value& reply) {
  const Command& command = call.command;
  const std::string mode = command.args_size() == 2 ? lower_case(command.args(1)) : "";
  if (command.args_size() > 2 || (command.args_size() == 2 && mode != "sync" && mode != "async")) {
    return set_error(reply, kSyntaxError);
  }
  map.clear();
  set_ok(reply);
}

}  // namespace steward::kv
