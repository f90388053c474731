// These commands search among the keys that the rules let a client read.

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
#include "service/commands/command_groups.h"
#include "service/commands/revisions.h"
#include "service/commands/storing.h"
#include "service/history/history_edit.h"
#include "service/request/glob.h"
#include "service/request/request_limits.h"
#include "service/request/scan_options.h"
#include "service/request/words.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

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

  // The names come from an index, whose nodes are paid for separately.
  void use_index() { per_key_ = kPerKey; }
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

// --- the index of a prefix with a history (docs/protocols/history.md#listing)

// These are part of Feature::kKeyHistory.
constexpr std::uint64_t kLeastWorkPerIndexedKey = 256;
constexpr std::size_t kBytesOfIndexedScan = 1 << 20;

// Finds all matches, unless their names exceed `most_bytes`, and returns the bytes that it has
// found. It returns nullopt and finds nothing if no index can do that within `most_work`.
std::optional<std::size_t> search_index(const Keyspace& map, const Call& call,
                                        const ScanOptions& options, std::uint64_t most_work,
                                        std::size_t most_bytes, Values& keys) {
  const BytesView beginning = call.checked.form().searched_prefix;
  const KeptPrefix* const kept = map.history_of(beginning);
  // The graph runs a script again without the index. The work would count hidden keys.
  if (kept == nullptr || !is_indexed(*kept) || call.is_in_script ||
      !call.setting.permit.may_read_prefix(beginning)) {
    return std::nullopt;
  }
  Draft draft(map.history().nodes(), kUnboundedWork);
  const PrefixHistory history(draft, *kept);
  if (history.count_names(beginning) > most_work / kLeastWorkPerIndexedKey) return std::nullopt;
  const std::uint64_t work_before = call.work;
  const auto has_work = [&] { return call.work - work_before + draft.work().total() <= most_work; };
  Search search(map, options.pattern, call);
  search.use_index();
  std::size_t bytes = 0;
  history.walk_names(beginning, "", [&](BytesView name) {
    if (search.finds(name, options.type)) {
      keys.add_values()->set_bulk(Bytes(name));
      bytes += name.size();
    }
    return bytes <= most_bytes && has_work();
  });
  const bool is_done = has_work();
  call.work += draft.work().total();
  if (!is_done) return keys.Clear(), std::nullopt;
  probe<"keys listed from an index">();
  return bytes;
}

// A cursor cannot name a place in the index, so the index has to give all matches at once.
bool scan_index(const Keyspace& map, const Call& call, const ScanOptions& options, Values& keys) {
  const auto bytes = search_index(map, call, options, kMaxBatchWork, kBytesOfIndexedScan, keys);
  if (bytes && *bytes <= kBytesOfIndexedScan) return true;
  keys.Clear();
  return false;
}

struct KeyRange {
  Bytes first;
  std::int64_t count = INT64_MAX;
};

// An error is in `reply`.
KeyRange parse_key_range(const Command& command, Value& reply) {
  KeyRange range;
  for (int i = 2; i < command.args_size() && !reply.has_error(); i += 2) {
    const std::string word = lower_case(command.args(i));
    if (i + 1 == command.args_size() || (word != "after" && word != "count")) {
      set_error(reply, kSyntaxError);
    } else if (word == "after") {
      range.first = command.args(i + 1) + '\0';
    } else if (range.count = parse_integer(command.args(i + 1)).value_or(0); range.count < 1) {
      set_error(reply, "ERR value is out of range, must be positive");
    }
  }
  return range;
}

void run_keyrange(const Keyspace& map, const Call& call, Value& reply) {
  const Bytes& beginning = call.command.args(1);
  if (beginning.size() > limits::kMaxKeyBytes) return call.meet(Limit::kPatternTooLarge, reply);
  const KeyRange range = parse_key_range(call.command, reply);
  if (reply.has_error()) return;
  const KeptPrefix* const kept = map.history_of(beginning);
  if (kept == nullptr) return set_error(reply, kNoHistory);
  if (!is_indexed(*kept)) {
    return set_error(reply, "TRYAGAIN the servers are still indexing the keys of this prefix");
  }
  Draft draft(map.history().nodes(), {call.collection_budget, 0});
  const std::uint64_t work = call.work;
  Search search(map, "*", call);
  search.use_index();
  Values& keys = *reply.mutable_array();
  std::size_t bytes = 0;
  PrefixHistory(draft, *kept).walk_names(beginning, range.first, [&](BytesView name) {
    if (search.finds(name)) {
      keys.add_values()->set_bulk(Bytes(name));
      bytes += name.size();
    }
    draft.charge(std::exchange(call.work, work) - work);  // The draft watches the whole budget.
    return keys.values_size() < range.count && bytes <= call.reply_budget;
  });
  call.work += draft.work().total();
  if (draft.is_over_budget()) call.meet(Limit::kTooManyMembers, reply);
}

void refine_keyrange(const Command& command, Rules /*rules*/, Form& form) {
  form.past = Past::kNames;
  form.searched_prefix = BytesView(command.args(1)).substr(0, limits::kMaxKeyBytes);
}

// --- all keys, in the order of their positions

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
// Returns the next cursor.
std::uint64_t scan_store(const Keyspace& map, const Call& call, const ScanOptions& options,
                         std::uint64_t cursor, Values& keys) {
  std::int64_t seen = 0;
  std::size_t bytes = 0;
  const auto enough = [&] {
    return is_out_of_work(map, call, seen) || seen >= options.count || bytes >= kScanBytes;
  };
  const auto from = position_of(map, cursor);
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
  return goes_on_at;
}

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
  if (*cursor == 0 && scan_index(map, call, options, keys)) return next.set_bulk("0");
  next.set_bulk(std::to_string(scan_store(map, call, options, *cursor, keys)));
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
  const ScanOptions all{.pattern = call.command.args(1), .type = {}};
  if (search_index(map, call, all, call.search_budget, call.reply_budget, keys)) return;
  std::size_t bytes = 0;
  Search search(map, all.pattern, call);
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

// clang-format off
constexpr CommandSpec kSearchCommands[] = {
  {"keyrange", -2, run_keyrange, Feature::kKeyHistory, kOnKeys, {kReadOnly, kNoScript},
   on(Target::kAllKeys), kLongReply, Work::kSearchOfSomeKeys, kNoEvent,
   {"7.0.0", "O(log N + M) for M keys", "Lists keys within a prefix that has a history, in order"},
   {.refine = refine_keyrange}},
  {"keys", 2, run_keys, kInEveryVersion, kOnKeys + Category::kDangerous, {kReadOnly},
   on(Target::kAllKeys), kLongReply, Work::kSearchOfAllKeys, kNoEvent,
   {"1.0.0", "O(N) in the number of keys", "Returns every key that matches a pattern"},
   {.refine = refine_keys}},
  {"randomkey", 1, run_randomkey, Feature::kInspectionCommands, kOnKeys, {kReadOnly},
   on(Target::kAllKeys), kLongReply, Work::kSearchOfSomeKeys, kNoEvent,
   {"1.0.0", "O(log N)", "Returns a random key"}},
  {"scan", -2, run_scan, kInEveryVersion, kOnKeys, {kReadOnly},
   on(Target::kAllKeys), kLongReply, Work::kSearchOfSomeKeys, kNoEvent,
   {"2.8.0", "O(N) for a whole iteration", "Returns the keys, a part with each call"},
   {.refine = refine_scan, .cursor_at = 1}},
};
// clang-format on

}  // namespace row

CommandGroup search_commands() { return row::kSearchCommands; }

}  // namespace steward::kv
