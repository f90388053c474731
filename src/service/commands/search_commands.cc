// SCAN and KEYS search for the keys that match a pattern.

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "service/commands/call.h"
#include "service/commands/command_groups.h"
#include "service/data/keyspace.h"
#include "service/request/glob.h"
#include "service/request/reply.h"
#include "service/request/request_limits.h"
#include "service/request/scan_options.h"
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

// Matches keys and counts the work, in units of about a nanosecond. Results of updates depend on
// these prices, so they follow from sizes alone, whatever the matcher makes of them.
class Search {
 public:
  Search(const Keyspace& map, BytesView pattern, const Call& call)
      : map_(map),
        permit_(call.setting.permit),
        hides_keys_(hides_some(permit_.client_rule()) || hides_some(permit_.user_rule())),
        glob_(pattern),
        per_key_(map.uses_records() && map.size() > kLikelyCached ? kPerKeyOnDisk : kPerKey),
        per_byte_(2 + pattern.size() / 64),
        work_(call.work) {
    work_ += kPerPatternByte * pattern.size();
  }

  std::uint64_t least_work(std::uint64_t keys) const { return keys * per_key_; }

  bool hides_keys() const { return hides_keys_; }
  bool may_see(BytesView key) const { return !hides_keys_ || permit_.may_read(key); }
  void charge_for_checks(std::uint64_t keys, BytesView name) {
    if (hides_keys_) work_ += keys * (per_key_ + permit_.price_of_key(name));
  }

  // A SCAN calls it for each key. It says whether the SCAN has to end even at a hidden one.
  bool has_checked_enough(BytesView key) {
    if (!hides_keys_) return false;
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

  const Keyspace& map_;
  const Permit& permit_;
  bool hides_keys_;
  Glob glob_;
  std::uint64_t per_key_;
  std::uint64_t per_byte_;
  std::uint64_t& work_;
  std::uint64_t checked_ = 0;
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

// Returns the cursor at which it ends at the latest, or 0.
std::uint64_t end_of_filtered_scan(const Keyspace& map, const Search& search, std::uint64_t from) {
  if (!search.hides_keys() || map.size() <= kKeysOfFilteredScan) return 0;
  // Servers that are a few writes apart have to give the same answer.
  const std::uint64_t span = UINT64_MAX / std::bit_ceil(map.size()) * (kKeysOfFilteredScan / 2);
  if (span > UINT64_MAX - from) return 0;
  if (map.unmoved_bytes() == 0) return cursor_at(from + span);
  // A bucket is visited whole.
  const std::uint64_t bucket = ((from + span) >> Keyspace::kBucketShift) + 1;
  return bucket == Keyspace::kBuckets ? 0 : cursor_at(bucket << Keyspace::kBucketShift);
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
    const bool tired = map.uses_records() && seen > 0 && call.work >= kMaxRequestWork;
    return tired || seen >= options.count || bytes >= kScanBytes;
  };
  const auto from = position_of(map, *cursor);
  Search search(map, options.pattern, call);
  const std::uint64_t end = end_of_filtered_scan(map, search, from.value_or(0));
  std::uint64_t last = 0;
  std::uint64_t goes_on_at = from ? end : 0;
  const auto visit = [&](RecordKey key) {
    if (end != 0 && cursor_at(key.position) >= end) return false;
    const bool is_visible = search.may_see(key.name);
    const bool is_crowded = search.has_checked_enough(key.name);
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
    if (std::exchange(last, key.position) != key.position && bytes > call.reply_budget)
      return false;
    search.charge_for_checks(1, key.name);
    if (!search.may_see(key.name) || !search.finds(key.name)) return true;
    keys.add_values()->set_bulk(Bytes(key.name));
    bytes += key.name.size();
    return true;
  });
  if (is_too_long()) call.meet(Limit::kSearchTooLong, reply);
}

}  // namespace

namespace row {

// clang-format off
constexpr CommandSpec kSearchCommands[] = {
  {"keys", 2, run_keys, kInEveryVersion, kOnKeys + Category::kDangerous, {kReadOnly},
   on(Target::kAllKeys), kLongReply, Work::kSearchOfAllKeys, kNoEvent,
   {"1.0.0", "O(N) in the number of keys", "Returns every key that matches a pattern"},
   {.refine = refine_keys}},
  {"scan", -2, run_scan, kInEveryVersion, kOnKeys, {kReadOnly},
   on(Target::kAllKeys), kLongReply, Work::kSearchOfSomeKeys, kNoEvent,
   {"2.8.0", "O(N) for a whole iteration", "Returns the keys, a part with each call"},
   {.refine = refine_scan}},
};
// clang-format on

}  // namespace row

CommandGroup search_commands() { return row::kSearchCommands; }

}  // namespace steward::kv
