// These commands add, remove and return the entries of a stream.

#include <algorithm>
#include <optional>
#include <utility>

#include "common/varint.h"
#include "service/commands/command_groups.h"
#include "service/commands/stream_call.h"
#include "service/request/stream_read.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

// The options of XTRIM, which XADD has too. Removing any range takes logarithmic time, so "~" trims
// as exactly as "=" does.
struct Trimming {
  std::optional<std::uint64_t> most_entries = {};
  std::optional<StreamId> least_id = {};
  bool is_approximate = false;
  std::optional<std::uint64_t> limit = {};  // 0 means none.

  bool is_wanted() const { return most_entries || least_id; }
};

std::uint64_t trim_argument(CollectionCall& call, int position, std::string_view error) {
  const std::int64_t number = call.integer(position);
  if (number < 0) call.fail(error);
  return static_cast<std::uint64_t>(number);
}

// Returns the position after the option, or the same position if there is no such option.
int take_trim_option(CollectionCall& call, int position, Trimming& trimming) {
  if (position + 1 == call.words()) return position;
  if (call.says(position, "limit")) {
    trimming.limit = trim_argument(call, position + 1, "ERR The LIMIT argument must be >= 0.");
    return position + 2;
  }
  const bool is_by_length = call.says(position, "maxlen");
  if (!is_by_length && !call.says(position, "minid")) return position;
  if (trimming.is_wanted()) {
    call.fail("ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
  }
  const bool has_room_for_sign = ++position + 1 < call.words();
  trimming.is_approximate = has_room_for_sign && call.says(position, "~");
  if (trimming.is_approximate || (has_room_for_sign && call.says(position, "="))) ++position;
  if (is_by_length) {
    trimming.most_entries = trim_argument(call, position, "ERR The MAXLEN argument must be >= 0.");
  } else {
    trimming.least_id = exact_id(call, position);
  }
  return position + 1;
}

void check_trim_limit(CollectionCall& call, const Trimming& trimming) {
  if (trimming.limit > 0U && !trimming.is_wanted()) {
    call.fail("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
  }
  if (trimming.limit && !trimming.is_approximate) {
    call.fail("ERR syntax error, LIMIT cannot be used without the special ~ option");
  }
}

// Returns how many entries it has removed.
std::uint64_t trim_stream(Stream& stream, const Trimming& trimming) {
  const std::uint64_t length = stream.counters().length;
  std::uint64_t excess = trimming.least_id
                             ? stream.count_below(*trimming.least_id)
                             : length - std::min(length, trimming.most_entries.value_or(length));
  if (trimming.limit > 0U) excess = std::min(excess, *trimming.limit);
  if (excess > 0) stream.erase_oldest(excess);
  return excess;
}

// The ID that XADD is given. The stream chooses the parts that are missing.
struct WantedId {
  std::optional<std::uint64_t> ms = {};
  std::optional<std::uint64_t> sequence = {};
};

WantedId wanted_id(CollectionCall& call, int position) {
  if (position == call.words() || call.says(position, "*")) return {};
  BytesView text = call.text(position);
  const bool has_open_sequence = text.ends_with("-*") && text.find('-') == text.size() - 2;
  if (has_open_sequence) text.remove_suffix(2);
  const auto id = StreamId::parse(text);
  if (!id) return call.fail(kInvalidStreamId), WantedId();
  return {id->ms, has_open_sequence ? std::nullopt : std::optional(id->sequence)};
}

// The result is above `last`, unless the call fails.
StreamId choose_id(CollectionCall& call, const WantedId& wanted, StreamId last) {
  const auto next = last.next();
  if (!next) {
    call.fail("ERR The stream has exhausted the last possible ID, unable to add more items");
    return {};
  }
  if (!wanted.ms) return std::max(*next, {call.now(), 0});
  const StreamId id{*wanted.ms,
                    wanted.sequence.value_or(*wanted.ms == last.ms ? next->sequence : 0)};
  if (id <= last) {
    call.fail("ERR The ID specified in XADD is equal or smaller than the target stream top item");
  }
  return id;
}

Bytes fields_from(CollectionCall& call, int position) {
  static_assert(kMaxFieldsOfEntry == 65'536);
  if (call.words() - position > 2 * kMaxFieldsOfEntry) call.fail("ERR entry exceeds 65536 fields");
  Bytes fields;
  for (; position < call.words() && fields.size() <= limits::kMaxValueBytes; ++position) {
    append_number(fields, call.text(position).size());
    fields += call.text(position);
  }
  if (fields.size() > limits::kMaxValueBytes) call.fail(Limit::kValueTooLarge);
  return fields;
}

void run_xadd(CollectionCall& call, Value& reply) {
  Trimming trimming;
  bool may_create = true;
  int position = 2;
  for (int before = 0; position != before && position < call.words() && call.goes_on();) {
    before = position;
    const bool forbids_creation = call.says(position, "nomkstream");
    may_create &= !forbids_creation;
    position = forbids_creation ? position + 1 : take_trim_option(call, position, trimming);
  }
  const WantedId wanted = wanted_id(call, position);
  check_trim_limit(call, trimming);
  const int words = call.words() - position - 1;
  if (words < 2 || words % 2 != 0) call.fail("ERR " + arity_error(call.spec()));
  if (wanted.ms == 0U && wanted.sequence == 0U) {
    call.fail("ERR The ID specified in XADD must be greater than 0-0");
  }
  Stream stream = open_stream(call);
  if (!stream.exists() && !may_create) return set_null(reply);
  const StreamId id = choose_id(call, wanted, stream.counters().last);
  const Bytes fields = fields_from(call, position + 1);
  if (!call.goes_on()) return;
  call.allow_descent(stream.cells(), fields.size());
  stream.add(id, fields);
  call.trimmed();
  call.wake_readers();
  if (trim_stream(stream, trimming) > 0) call.changed(1, "xtrim");
  set_id(call, reply, id);
}

void run_xtrim(CollectionCall& call, Value& reply) {
  Trimming trimming;
  for (int position = 2; position < call.words() && call.goes_on();) {
    const int next = take_trim_option(call, position, trimming);
    if (std::exchange(position, next) == next) call.fail(kSyntaxError);
  }
  if (!trimming.is_wanted() && trimming.limit.value_or(0) == 0) {
    call.fail("ERR syntax error, XTRIM must be called with a trimming strategy");
  }
  check_trim_limit(call, trimming);
  Stream stream = open_stream(call);
  const std::uint64_t removed = trim_stream(stream, trimming);
  if (removed > 0) call.trimmed();
  set_count(reply, removed);
}

void run_xdel(CollectionCall& call, Value& reply) {
  Stream stream = open_stream(call);
  std::uint64_t removed = 0;
  for (int i = 2; stream.exists() && i < call.words() && call.goes_on(); ++i) {
    call.allow_descent(stream.cells());
    if (stream.erase(exact_id(call, i))) ++removed;
  }
  if (removed > 0) call.changed();
  set_count(reply, removed);
}

void run_xsetid(CollectionCall& call, Value& reply) {
  const StreamId last = exact_id(call, 2);
  std::optional<std::uint64_t> added;
  StreamId last_deleted;
  for (int i = 3; i < call.words() && call.goes_on(); i += 2) {
    if (!call.choice(i, "entriesadded", "maxdeletedid")) {
      added = trim_argument(call, i + 1, "ERR entries_added must be positive");
    } else if (last_deleted = exact_id(call, i + 1); last < last_deleted) {
      call.fail("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
    }
  }
  Stream stream = open_stream(call);
  if (!stream.exists()) return call.fail("ERR no such key");
  const Stream::Counters old = stream.counters();
  if (last < stream.newest_id()) {
    call.fail("ERR The ID specified in XSETID is smaller than the target stream top item");
  }
  if (added && *added < old.length) {
    call.fail("ERR The entries_added specified in XSETID is smaller than the target stream length");
  }
  stream.set_counters({old.length, added.value_or(old.entries_added), last,
                       last_deleted == StreamId() ? old.last_deleted : last_deleted});
  call.changed();
  set_ok(reply);
}

void run_xlen(CollectionCall& call, Value& reply) {
  set_count(reply, open_stream(call).counters().length);
}

template <End kFrom>
void run_xrange(CollectionCall& call, Value& reply) {
  Portion portion{.descends = kFrom == End::kUpper};
  const IdRange range{end_of_range(call, portion.descends ? 3 : 2, End::kLower),
                      end_of_range(call, portion.descends ? 2 : 3, End::kUpper)};
  for (int i = 4; i < call.words() && call.goes_on(); i += 2) {
    if (!call.says(i, "count")) call.fail(kSyntaxError);
    portion.entries = amount(call, i + 1);
  }
  const Stream stream = open_stream(call);
  if (stream.exists() && portion.entries == 0) return void(reply.mutable_null_array());
  add_entries(call, stream, range, portion, *reply.mutable_array());
}

// A gateway sends it to learn what "$" means at the start of a blocking read.
void run_xtails(CollectionCall& call, Value& reply) {
  for (int key = 1; key < call.words() && call.goes_on(); ++key) {
    set_id(call, *reply.mutable_array()->add_values(), open_stream(call, key).counters().last);
  }
}

}  // namespace

namespace row {

// clang-format off
constexpr CommandSpec kStreamCommands[] = {
  {"xadd", -5, run_xadd, Feature::kStreams, kOnStreams, {kWrite, kDenyOom, kFast},
   one_key(kUpdates), kShortReply, Work::kDescents, event("xadd"),
   {"5.0.0", "O(log N)", "Appends an entry, and can trim the stream"}},
  {"xdel", -3, run_xdel, Feature::kStreams, kOnStreams, {kWrite, kFast},
   one_key(kRemovesFrom), kShortReply, Work::kDescents, event("xdel"),
   {"5.0.0", "O(M log N) for M entries", "Removes entries"}},
  {"xlen", 2, run_xlen, Feature::kStreams, kOnStreams, {kReadOnly, kFast},
   one_key(kInspects), kShortReply, Work::kDescents, kNoEvent,
   {"5.0.0", "O(log N)", "Counts the entries"}},
  {"xrange", -4, run_xrange<End::kLower>, Feature::kStreams, kOnStreams, {kReadOnly},
   one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"5.0.0", "O(log N + M) for M entries", "Returns the entries in a range of IDs"}},
  {"xrevrange", -4, run_xrange<End::kUpper>, Feature::kStreams, kOnStreams, {kReadOnly},
   one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"5.0.0", "O(log N + M) for M entries", "Returns the entries in a range, the newest first"}},
  {"xsetid", -3, run_xsetid, Feature::kStreams, kOnStreams, {kWrite, kDenyOom, kFast},
   one_key(kUpdates), kShortReply, Work::kDescents, event("xsetid"),
   {"5.0.0", "O(log N)", "Sets the last ID and the counters of a stream"}},
  {"xtails", -2, run_xtails, Feature::kStreams, kOnStreams + Category::kBlocking, {kReadOnly},
   many_keys(kReads), reply_per_argument(48), Work::kDescents, kNoEvent,
   {"5.0.0", "O(M log N) for M streams", "Returns the last ID of each stream"},
   {.stands_for = "xread"}},
  {"xtrim", -4, run_xtrim, Feature::kStreams, kOnStreams, {kWrite},
   one_key(kRemovesFrom), kShortReply, Work::kDescents, event("xtrim"),
   {"5.0.0", "O(log N)", "Removes the oldest entries"}},
};
// clang-format on

}  // namespace row

CommandGroup stream_commands() { return row::kStreamCommands; }

}  // namespace steward::kv
