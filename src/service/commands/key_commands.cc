// These commands count, find, measure, watch, move, copy and delete keys of any type.

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "common/split_mix.h"
#include "service/commands/collection_call.h"
#include "service/commands/command_groups.h"
#include "service/commands/storing.h"
#include "service/request/glob.h"
#include "service/request/request_limits.h"
#include "service/request/scan_options.h"
#include "service/request/watch.h"
#include "service/request/words.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

// The caller has checked that there is room. The source exists, and is not the target. Of a
// collection it copies only the head, so the source has to give up its nodes.
bool copy_key(Keyspace& map, const Call& call, Value& reply) {
  const Bytes& target = call.command.args(2);
  const Bytes value = map.get(key_of(call)).value_or("");
  charge_for_value(call, value.size());
  const Keyspace::Pair pair{target, value};
  if (const KeyType type = map.stored_type(key_of(call)); type != KeyType::kString) {
    map.put_collection(target, type, value, OldNodes::kDiscard);
  } else if (!map.put({&pair, 1})) {
    return call.meet(Limit::kPageFull, reply), false;
  }
  map.set_deadline(target, map.deadline(key_of(call)));
  return true;
}

std::uint64_t stored_bytes(const Keyspace& map, BytesView key) {
  const auto length = map.length(key);
  return length ? key.size() + *length : 0;
}

bool has_room_for_copy(const Keyspace& map, const Call& call, bool keeps_source) {
  const Bytes& target = call.command.args(2);
  const std::uint64_t added = target.size() + map.length(key_of(call)).value_or(0);
  const std::uint64_t freed =
      stored_bytes(map, target) + (keeps_source ? 0 : stored_bytes(map, key_of(call)));
  return map.has_room(added - std::min(added, freed));
}

// Returns whether the target may be replaced. An error is in `reply`.
bool parse_copy_options(const Command& command, Value& reply) {
  bool replaces = false;
  for (int i = 3; i < command.args_size() && !reply.has_error(); ++i) {
    const std::string word = lower_case(command.args(i));
    if (word == "replace") {
      replaces = true;
    } else if (word != "db" || ++i == command.args_size()) {
      set_error(reply, kSyntaxError);
    } else if (const auto database = parse_integer(command.args(i)); database != 0) {
      set_error(reply, database ? "ERR DB index is out of range" : kNotAnInteger);
    }
  }
  return replaces;
}

void run_exists(const Keyspace& map, const Call& call, Value& reply) {
  std::int64_t found = 0;
  for (int i = 1; i < call.command.args_size(); ++i) {
    if (map.length(call.command.args(i))) ++found;
  }
  set_integer(reply, found);
}

void run_type(const Keyspace& map, const Call& call, Value& reply) {
  const auto type = map.type(key_of(call));
  reply.set_simple(Bytes(type ? type_name(*type) : "none"));
}

void run_dbsize(const Keyspace& map, const Call& /*call*/, Value& reply) {
  set_integer(reply, static_cast<std::int64_t>(map.size()));
}

void run_watch(Keyspace& map, const Call& call, Value& reply) {
  if (call.command.args_size() - 1 > kMaxWatchedByClient) return set_error(reply, kTooManyWatched);
  Bytes& versions = *reply.mutable_bulk();
  for (int i = 1; i < call.command.args_size(); ++i) {
    append_u64(versions, map.watch(call.command.args(i)));
  }
}

enum class IfPresent : std::uint8_t { kReplace, kDecline };

template <IfPresent kTarget>
void run_rename(Keyspace& map, const Call& call, Value& reply) {
  const Bytes& target = call.command.args(2);
  const bool only_new = kTarget == IfPresent::kDecline;
  if (!map.length(key_of(call))) return set_error(reply, "ERR no such key");
  if (only_new && map.length(target)) return set_integer(reply, 0);
  if (target != key_of(call)) {
    if (!has_room_for_copy(map, call, false)) return call.meet(Limit::kOutOfMemory, reply);
    if (!copy_key(map, call, reply)) return;
    map.erase(key_of(call), OldNodes::kKeep);
  }
  only_new ? set_integer(reply, 1) : set_ok(reply);
}

void run_copy_collection(CollectionCall& call, Value& reply) {
  const Collection& source = call.open(1, call.type_of(1).value());
  call.replace(2, source.type()).copy_from(source);
  call.changed(2, {});
  set_count(reply, 1);
}

void run_copy(Keyspace& map, const Call& call, Value& reply) {
  const Bytes& target = call.command.args(2);
  const bool replaces = parse_copy_options(call.command, reply);
  if (reply.has_error()) return;
  if (target == key_of(call)) {
    return set_error(reply, "ERR source and destination objects are the same");
  }
  if (!map.length(key_of(call)) || (!replaces && map.length(target))) return set_integer(reply, 0);
  if (map.is_collection(key_of(call))) {
    CollectionCall::write(run_copy_collection, map, call, reply);
    if (!reply.has_error()) map.set_deadline(target, map.deadline(key_of(call)));
    return;
  }
  if (!has_room_for_copy(map, call, true)) return call.meet(Limit::kOutOfMemory, reply);
  if (copy_key(map, call, reply)) set_integer(reply, 1);
}

void run_del(Keyspace& map, const Call& call, Value& reply) {
  std::int64_t erased = 0;
  for (int i = 1; i < call.command.args_size(); ++i) {
    if (map.erase(call.command.args(i))) ++erased;
  }
  set_integer(reply, erased);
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

// --- MEMORY USAGE

// The estimate follows from the members alone. The shape of their tree also depends on overwritten
// updates, so a script that saw it could have another result when the history is executed again.
std::uint64_t estimated_bytes(KeyType type, const Member& member, std::uint64_t name_bytes) {
  // These are the lengths, cursors and scores that a collection stores beside a member.
  constexpr std::uint64_t kBesideElement = 2;
  constexpr std::uint64_t kBesideName = 8;
  constexpr std::uint64_t kBesideScoredName = 27;
  if (type == KeyType::kList || type == KeyType::kStream) {
    return kBesideElement + member.key_length() + member.value_length();
  }
  if (type == KeyType::kSortedSet) return kBesideScoredName + 2 * name_bytes;
  return kBesideName + name_bytes + member.value_length();
}

// Returns how many members to sample. An error is in `reply`.
std::uint64_t parse_samples(const Command& command, Value& reply) {
  constexpr std::uint64_t kMostSamples = 1024;
  std::uint64_t samples = 5;
  for (int i = 3; i < command.args_size() && !reply.has_error(); i += 2) {
    if (lower_case(command.args(i)) != "samples" || i + 1 == command.args_size()) {
      set_error(reply, kSyntaxError);
    } else if (const auto count = parse_integer(command.args(i + 1)); count && *count >= 0) {
      samples = static_cast<std::uint64_t>(*count);
    } else {
      set_error(reply, count ? kSyntaxError : kNotAnInteger);
    }
  }
  return samples == 0 ? kMostSamples : std::min(samples, kMostSamples);
}

// The samples are evenly spaced. A long name has to be read whole, so those end the sampling early.
void run_collection_usage(CollectionCall& call, Value& reply) {
  constexpr std::uint64_t kMostNameBytes = 1 << 20;
  const Collection& collection = call.open(2, call.type_of(2).value());
  const std::uint64_t size = collection.size();
  const std::uint64_t wanted = std::min(size, parse_samples(call.command(), reply));
  const bool has_names =
      collection.type() != KeyType::kList && collection.type() != KeyType::kStream;
  std::uint64_t taken = 0;
  std::uint64_t bytes = 0;
  for (std::uint64_t read = 0; taken < wanted && read < kMostNameBytes && call.goes_on(); ++taken) {
    const Member member = collection.at((2 * taken + 1) * size / (2 * wanted));
    const std::uint64_t name_bytes = has_names ? member.name().size() : 0;
    read += name_bytes;
    bytes += estimated_bytes(collection.type(), member, name_bytes);
  }
  if (taken > 0) set_count(reply, call.text(2).size() + bytes * size / taken);
}

void run_memory(const Keyspace& map, const Call& call, Value& reply) {
  if (lower_case(call.command.args(1)) != "usage") {
    return set_error(reply, "ERR unknown subcommand '" + quotable(call.command.args(1), 128) +
                                "': Steward supports only MEMORY USAGE");
  }
  parse_samples(call.command, reply);
  if (reply.has_error()) return;
  const Bytes& key = call.command.args(2);
  if (map.is_collection(key)) return CollectionCall::read(run_collection_usage, map, call, reply);
  const auto length = map.length(key);
  length ? set_count(reply, key.size() + *length) : set_null(reply);
}

// --- SCAN, KEYS and RANDOMKEY search among the keys that the rules let a client read.

// If a rule hides keys, one SCAN pays for so many, and covers the positions that hold at most half
// as many on average. Neither its cursor nor its cost then tells where a hidden key lies, and so
// its hash.
constexpr std::uint64_t kKeysOfFilteredScan = 2048;
constexpr std::size_t kUsualKeyBytes = 32;  // Far longer keys are charged for separately.

bool hides_some(const AccessRule* rule) {
  return rule != nullptr && !allows_prefix(*rule, "", {.read = true});
}

bool lets_write(const AccessRule* rule, BytesView key) {
  return rule == nullptr || allows_key(*rule, key, {.write = true});
}

// Matches keys and counts the work, in units of about a nanosecond. Results of updates depend on
// these prices, so they follow from sizes alone, whatever the matcher makes of them.
class Search {
 public:
  Search(const Keyspace& map, BytesView pattern, const Call& call)
      : map_(map),
        permit_(call.setting.permit),
        hides_keys_(hides_some(permit_.client_rule()) || hides_some(permit_.user_rule())),
        hides_names_(hides_keys_ && call.setting.rules.has(Feature::kHiddenNames)),
        glob_(pattern),
        per_key_(map.uses_records() && map.size() > kLikelyCached ? kPerKeyOnDisk : kPerKey),
        per_byte_(2 + pattern.size() / 64),
        work_(call.work) {
    work_ += kPerPatternByte * pattern.size();
  }

  std::uint64_t least_work(std::uint64_t keys) const { return keys * per_key_; }

  bool hides_keys() const { return hides_keys_; }
  // If so, neither the reply nor the work may depend on where the hidden keys lie.
  bool hides_names() const { return hides_names_; }
  bool may_see(BytesView key) const { return !hides_keys_ || permit_.may_read(key); }
  void charge_for_checks(std::uint64_t keys, BytesView name) {
    if (hides_keys_) work_ += keys * (per_key_ + permit_.price_of_key(name));
  }

  // A SCAN calls it for each key. It says whether the SCAN has to end even at a hidden one.
  bool has_checked_enough(BytesView key, bool is_visible) {
    if (!hides_keys_) return false;
    if (hides_names_ && !is_visible) return count_hidden(key) > kKeysOfFilteredScan;
    const bool is_long = key.size() > 4 * kUsualKeyBytes;
    if (is_long) charge_for_checks(1, key);
    return ++checked_ > (is_long && work_ >= kMaxRequestWork ? 1 : kKeysOfFilteredScan);
  }

  bool finds(BytesView key, const std::optional<std::string>& type = std::nullopt) {
    work_ += per_key_ + per_byte_ * key.size();
    if (!glob_.matches(key)) return false;
    if (map_.has_deadlines()) work_ += kPerKeyOnDisk;
    if (map_.has_expired(key)) return false;
    if (type && map_.has_collections()) work_ += kPerKeyOnDisk;
    return !type || *type == type_name(map_.stored_type(key));
  }

 private:
  static constexpr std::uint64_t kPerPatternByte = 256;
  static constexpr std::uint64_t kPerKey = 64;
  static constexpr std::uint64_t kPerKeyOnDisk = 1024;
  static constexpr std::uint64_t kLikelyCached = 1 << 16;  // keys

  // A client can crowd a range with keys that it may write, so those must not add up with the
  // others. The two rules count apart, because a gateway can write as one user and scan as another.
  std::uint64_t count_hidden(BytesView key) {
    probe<"hidden key counted apart from a client's own">();
    const bool by_client = lets_write(permit_.client_rule(), key);
    const bool by_user = lets_write(permit_.user_rule(), key);
    return ++hidden_.at((by_client ? 2U : 0U) + (by_user ? 1U : 0U));
  }

  const Keyspace& map_;
  const Permit& permit_;
  bool hides_keys_;
  bool hides_names_;
  Glob glob_;
  std::uint64_t per_key_;
  std::uint64_t per_byte_;
  std::uint64_t& work_;
  std::uint64_t checked_ = 0;
  std::array<std::uint64_t, 4> hidden_ = {};
};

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

// Returns how many positions a search may cover, or 0 if it may cover all.
std::uint64_t span_of_filtered_scan(const Keyspace& map, const Search& search) {
  if (!search.hides_keys() || map.size() <= kKeysOfFilteredScan) return 0;
  // Servers that are a few writes apart have to give the same answer.
  return UINT64_MAX / std::bit_ceil(map.size()) * (kKeysOfFilteredScan / 2);
}

// Returns the cursor at which it ends at the latest, or 0.
std::uint64_t end_of_filtered_scan(const Keyspace& map, const Search& search, std::uint64_t from) {
  const std::uint64_t span = span_of_filtered_scan(map, search);
  if (span == 0 || span > UINT64_MAX - from) return 0;
  if (map.unmoved_bytes() == 0) return cursor_at(from + span);
  // A bucket is visited whole.
  const std::uint64_t bucket = ((from + span) >> Keyspace::kBucketShift) + 1;
  return bucket == Keyspace::kBuckets ? 0 : cursor_at(bucket << Keyspace::kBucketShift);
}

// A scan sees at least one key, so that it always advances.
bool is_out_of_work(const Keyspace& map, const Call& call, std::int64_t keys_seen) {
  return map.uses_records() && keys_seen > 0 && call.work >= kMaxRequestWork;
}

// Keys never change their position, and those of one cursor are returned together, so a full
// iteration sees every key that stays.
void run_scan(const Keyspace& map, const Call& call, Value& reply) {
  const auto cursor = parse_cursor(call.command.args(1));
  if (!cursor) return set_error(reply, kInvalidCursor);
  ScanOptions options;
  if (!parse_scan_options(call.command, Scanned::kKeys, options, reply)) {
    if (options.has_long_pattern) call.meet(Limit::kPatternTooLarge, reply);
    return;
  }
  Values& parts = *reply.mutable_array();
  Value& next = *parts.add_values();
  Values& keys = *parts.add_values()->mutable_array();
  std::int64_t seen = 0;
  std::size_t bytes = 0;
  const auto enough = [&] {
    return is_out_of_work(map, call, seen) || seen >= options.count || bytes >= kScanBytes;
  };
  const auto from = position_of(map, *cursor);
  Search search(map, options.pattern, call);
  const std::uint64_t end = end_of_filtered_scan(map, search, from.value_or(0));
  std::uint64_t last = 0;
  std::uint64_t goes_on_at = from ? end : 0;
  const auto visit = [&](RecordKey key) {
    if (end != 0 && cursor_at(key.position) >= end) return false;
    const bool is_visible = search.may_see(key.name);
    const bool is_crowded = search.has_checked_enough(key.name, is_visible);
    if ((is_crowded || (is_visible && enough())) && cursor_at(key.position) != cursor_at(last)) {
      goes_on_at = cursor_at(key.position);
      return false;
    }
    last = key.position;
    seen += static_cast<int>(is_visible);
    if (!is_visible || !search.finds(key.name, options.type)) return true;
    keys.add_values()->set_bulk(Bytes(key.name));
    bytes += key.name.size();
    return true;
  };
  if (from) map.scan(*from, visit);
  search.charge_for_checks(std::min(map.size(), kKeysOfFilteredScan), Bytes(kUsualKeyBytes, 0));
  if (!map.uses_records() && enough())
    goes_on_at = ((last >> Keyspace::kBucketShift) + 1) % Keyspace::kBuckets;
  next.set_bulk(std::to_string(goes_on_at));
}

void refine_scan(const Command& command, Rules /*rules*/, Form& form) {
  ScanOptions options;
  Value error;
  if (parse_scan_options(command, Scanned::kKeys, options, error)) {
    form.searched_prefix = literal_prefix(options.pattern);
  }
}

void refine_keys(const Command& command, Rules /*rules*/, Form& form) {
  form.searched_prefix = literal_prefix(BytesView(command.args(1)).substr(0, limits::kMaxKeyBytes));
}

void run_keys(const Keyspace& map, const Call& call, Value& reply) {
  if (call.command.args(1).size() > limits::kMaxKeyBytes) {
    return call.meet(Limit::kPatternTooLarge, reply);
  }
  Values& keys = *reply.mutable_array();
  std::size_t bytes = 0;
  Search search(map, call.command.args(1), call);
  if (search.least_work(map.size()) > call.search_budget)
    return call.meet(Limit::kSearchTooLong, reply);
  const std::uint64_t work_before = call.work;
  const auto is_too_long = [&] { return call.work - work_before > call.search_budget; };
  std::uint64_t last = 0;
  map.scan(0, [&](RecordKey key) {
    if (is_too_long()) return false;
    const bool is_full =
        std::exchange(last, key.position) != key.position && bytes > call.reply_budget;
    // The work of a search that ends at a visible key would count the hidden keys before that one.
    if (is_full && !search.hides_names()) return false;
    search.charge_for_checks(1, key.name);
    if (is_full || !search.may_see(key.name) || !search.finds(key.name)) return true;
    keys.add_values()->set_bulk(Bytes(key.name));
    bytes += key.name.size();
    return true;
  });
  if (!is_too_long()) return;
  if (search.hides_names()) call.work = work_before + call.search_budget + 1;
  call.meet(Limit::kSearchTooLong, reply);
}

// It chooses among several keys after a random position, because the first one alone would be as
// likely as the gap before it is wide. It has the limits and the price of one filtered SCAN.
void run_randomkey(const Keyspace& map, const Call& call, Value& reply) {
  constexpr std::size_t kCandidates = 16;
  std::uint64_t random = mix(call.setting.client_time) + call.ordinal;
  std::uint64_t start = split_mix(random);
  // A bucket is visited whole.
  if (map.unmoved_bytes() > 0) start = start >> Keyspace::kBucketShift << Keyspace::kBucketShift;
  Search search(map, "*", call);
  const std::uint64_t span = span_of_filtered_scan(map, search);
  std::vector<Bytes> found;
  std::uint64_t visited = 0;
  bool goes_on = true;
  const auto visit = [&](RecordKey key) {
    const bool is_visible = search.may_see(key.name);
    goes_on = found.size() < kCandidates &&
              (search.hides_names() || ++visited <= kKeysOfFilteredScan) &&
              (span == 0 || key.position - start < span) &&
              !search.has_checked_enough(key.name, is_visible);
    if (goes_on && is_visible && search.finds(key.name)) found.emplace_back(key.name);
    return goes_on;
  };
  map.scan(start, visit);
  if (goes_on) map.scan(0, [&](RecordKey key) { return key.position < start && visit(key); });
  search.charge_for_checks(std::min(map.size(), kKeysOfFilteredScan), Bytes(kUsualKeyBytes, 0));
  if (search.hides_keys()) probe<"random key is drawn under a rule that hides keys">();
  if (!found.empty()) return reply.set_bulk(std::move(found[split_mix(random) % found.size()]));
  // The reply must not tell whether a hidden key lies beyond the span.
  if (goes_on && (span == 0 || !search.hides_names())) return set_null(reply);
  // A null would say that there is no key at all.
  set_error(reply,
            "ERR RANDOMKEY has found only expired or forbidden keys: try again, or use SCAN");
}

}  // namespace

namespace row {

constexpr Subject kOnWholeStore = kOnServer + Category::kKeyspace + Category::kDangerous;
// COMMAND shows both keys of COPY and RENAME as one range.
constexpr Use kCopiesFrom{Effect::kReads, {.read = true}, kReadsAndUpdates.shown};
constexpr Use kCopiesTo{Effect::kUpdates, {.write = true}, kReadsAndUpdates.shown};

// clang-format off
constexpr CommandSpec kKeyCommands[] = {
  {"copy", -3, run_copy, Feature::kMoreKeyCommands, kOnKeys, {kWrite, kDenyOom},
   two_keys(kCopiesFrom, kCopiesTo), kShortReply, Work::kMetered, kCopyEvent,
   {"6.2.0", "O(N) in the length of the value", "Copies a value and its deadline to another key"}},
  {"dbsize", 1, run_dbsize, kInEveryVersion, kOnServer + Category::kKeyspace, {kReadOnly, kFast},
   on(Target::kAllKeys), kShortReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(1)", "Counts the keys"}},
  {"del", -2, run_del, kInEveryVersion, kOnKeys, {kWrite},
   many_keys(kDeletes), kShortReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(M log N) for M keys", "Deletes keys"}},
  {"exists", -2, run_exists, kInEveryVersion, kOnKeys, {kReadOnly, kFast},
   many_keys(kInspects), kShortReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(M log N) for M keys", "Counts how many of the given keys exist"}},
  {"flushall", -1, run_flushall, kInEveryVersion, kOnWholeStore, {kWrite},
   on(Target::kAllKeys), kShortReply, Work::kFlush, kNoEvent,
   {"1.0.0", "O(N) in the number of keys", "Deletes every key"}},
  {"flushdb", -1, run_flushall, Feature::kMoreKeyCommands, kOnWholeStore, {kWrite},
   on(Target::kAllKeys), kShortReply, Work::kFlush, kNoEvent,
   {"1.0.0", "O(N) in the number of keys", "Deletes every key"}},
  {"keys", 2, run_keys, kInEveryVersion, kOnKeys + Category::kDangerous, {kReadOnly},
   on(Target::kAllKeys), kLongReply, Work::kSearchOfAllKeys, kNoEvent,
   {"1.0.0", "O(N) in the number of keys", "Returns every key that matches a pattern"},
   {.refine = refine_keys}},
  {"memory", -3, run_memory, Feature::kInspectionCommands, kOnServer, {kReadOnly},
   key_after_subcommand(kInspects), kShortReply, Work::kMetered, kNoEvent,
   {"4.0.0", "O(M log N) for M samples", "Estimates how many bytes a key and its value take"},
   {.subcommands = "usage"}},
  {"randomkey", 1, run_randomkey, Feature::kInspectionCommands, kOnKeys, {kReadOnly},
   on(Target::kAllKeys), kLongReply, Work::kSearchOfSomeKeys, kNoEvent,
   {"1.0.0", "O(log N)", "Returns a random key"}},
  {"rename", 3, run_rename<IfPresent::kReplace>, Feature::kMoreKeyCommands, kOnKeys, {kWrite},
   two_keys(kReadsAndUpdates, kCopiesTo), kShortReply, Work::kMetered, kRenameEvents,
   {"1.0.0", "O(N) in the length of the value", "Renames a key"}},
  {"renamenx", 3, run_rename<IfPresent::kDecline>, Feature::kMoreKeyCommands, kOnKeys,
   {kWrite, kFast}, two_keys(kReadsAndUpdates, kCopiesTo), kShortReply, Work::kMetered,
   kRenameEvents,
   {"1.0.0", "O(N) in the length of the value", "Renames a key if the new name is unused"}},
  {"scan", -2, run_scan, kInEveryVersion, kOnKeys, {kReadOnly},
   on(Target::kAllKeys), kLongReply, Work::kSearchOfSomeKeys, kNoEvent,
   {"2.8.0", "O(N) for a whole iteration", "Returns the keys, a part with each call"},
   {.refine = refine_scan, .cursor_at = 1}},
  {"touch", -2, run_exists, Feature::kInspectionCommands, kOnKeys, {kReadOnly, kFast},
   many_keys(kInspects), kShortReply, Work::kPlain, kNoEvent,
   {"3.2.1", "O(M log N) for M keys", "Counts keys like EXISTS, because they have no access time"}},
  {"type", 2, run_type, kInEveryVersion, kOnKeys, {kReadOnly, kFast},
   one_key(kInspects), kShortReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(log N)", "Returns the type of a value, or none"}},
  {"unlink", -2, run_del, Feature::kMoreKeyCommands, kOnKeys, {kWrite, kFast},
   many_keys(kDeletes), kShortReply, Work::kPlain, kNoEvent,
   {"4.0.0", "O(M log N) for M keys", "Deletes keys"}},
  {"watch", -2, run_watch, Feature::kConditionalWrites, kOnTransactions,
   {kNoScript, kLoading, kStale, kFast, kAllowBusy}, many_keys(kInspects, Target::kVersionsOfKeys),
   reply_per_argument(8), Work::kPlain, kNoEvent,
   {"2.2.0", "O(M log N) for M keys", "Makes the next EXEC depend on these keys"}},
};
// clang-format on

}  // namespace row

CommandGroup key_commands() { return row::kKeyCommands; }

}  // namespace steward::kv
