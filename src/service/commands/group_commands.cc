// These commands manage the consumer groups of a stream, and their pending entries.

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "service/commands/command_groups.h"
#include "service/commands/stream_call.h"
#include "service/request/request_limits.h"
#include "service/request/words.h"

namespace steward::kv {
namespace {

// --- XGROUP has its key at position 2, and the group at 3.

Stream stream_of_xgroup(CollectionCall& call, bool may_create = false) {
  const Stream stream = open_stream(call, 2);
  if (stream.exists() || may_create) return stream;
  call.fail(
      "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to "
      "use the MKSTREAM option to create an empty stream automatically.");
  return stream;
}

struct GroupOptions {
  bool may_create = false;
  std::uint64_t entries_read = GroupProgress::kUnknown;
};

GroupOptions parse_group_options(CollectionCall& call, bool creates) {
  GroupOptions options;
  for (int i = 5; i < call.words() && call.goes_on(); ++i) {
    if (creates && call.says(i, "mkstream")) {
      options.may_create = true;
    } else if (call.says(i, "entriesread") && i + 1 < call.words()) {
      const std::int64_t count = call.integer(++i);
      if (count < -1) call.fail("ERR value for ENTRIESREAD must be positive or -1");
      options.entries_read = static_cast<std::uint64_t>(count);
    } else {
      fail_subcommand(call, "XGROUP");
    }
  }
  return options;
}

void create_group(CollectionCall& call, Value& reply) {
  if (!has_words(call, 5, std::numeric_limits<int>::max())) return;
  const GroupOptions options = parse_group_options(call, true);
  Stream stream = stream_of_xgroup(call, options.may_create);
  if (call.words() > 8) fail_subcommand(call, "XGROUP");
  const StreamId last = call.says(4, "$") ? stream.counters().last : exact_id(call, 4);
  ConsumerGroup group(stream, new_name(call, 3));
  if (group.exists()) call.fail("BUSYGROUP Consumer Group name already exists");
  if (!stream.exists()) stream.set_counters({});
  group.set_progress({last, options.entries_read});
  call.changed(2, "xgroup-create");
  set_ok(reply);
}

void move_group(CollectionCall& call, Value& reply) {
  if (!has_words(call, 5, std::numeric_limits<int>::max())) return;
  const GroupOptions options = parse_group_options(call, false);
  const Stream stream = stream_of_xgroup(call);
  ConsumerGroup group = group_of_found_key(call, stream, 2, 3);
  if (call.words() > 7) fail_subcommand(call, "XGROUP");
  const StreamId last = call.says(4, "$") ? stream.counters().last : id_or_extreme(call, 4);
  if (!call.goes_on()) return;
  group.set_progress({last, options.entries_read});
  call.changed(2, "xgroup-setid");
  call.wake_readers();
  set_ok(reply);
}

void destroy_group(CollectionCall& call, Value& reply) {
  if (!has_words(call, 4, 4)) return;
  ConsumerGroup group(stream_of_xgroup(call), call.text(3));
  if (!group.exists()) return set_count(reply, 0);
  group.destroy();
  call.changed(2, "xgroup-destroy");
  call.wake_readers();
  set_count(reply, 1);
}

void create_consumer(CollectionCall& call, Value& reply) {
  if (!has_words(call, 5, 5)) return;
  ConsumerGroup group = group_of_found_key(call, stream_of_xgroup(call), 2, 3);
  const BytesView consumer = new_name(call, 4);
  const bool is_new = call.goes_on() && !group.has_consumer(consumer);
  if (is_new) see_consumer(call, 2, group, consumer);
  set_count(reply, is_new ? 1 : 0);
}

void delete_consumer(CollectionCall& call, Value& reply) {
  if (!has_words(call, 5, 5)) return;
  ConsumerGroup group = group_of_found_key(call, stream_of_xgroup(call), 2, 3);
  const BytesView consumer = call.text(4);
  set_count(reply, group.count_pending(consumer));
  if (!group.has_consumer(consumer)) return;
  while (const auto pending = group.pending_from(StreamId(), consumer)) {
    if (!call.goes_on()) return;
    group.acknowledge(pending->id);
  }
  group.remove_consumer(consumer);
  call.changed(2, "xgroup-delconsumer");
}

void run_xgroup(CollectionCall& call, Value& reply) {
  if (call.says(1, "create")) return create_group(call, reply);
  if (call.says(1, "setid")) return move_group(call, reply);
  if (call.says(1, "destroy")) return destroy_group(call, reply);
  if (call.says(1, "createconsumer")) return create_consumer(call, reply);
  if (call.says(1, "delconsumer")) return delete_consumer(call, reply);
  call.fail("ERR " + unsupported_subcommand_error(call.command()));
}

// --- pending entries

void run_xack(CollectionCall& call, Value& reply) {
  const Stream stream = open_stream(call);
  ConsumerGroup group(stream, call.text(2));
  const bool exists = group.exists();
  std::uint64_t acknowledged = 0;
  for (int i = 3; exists && i < call.words() && call.goes_on(); ++i) {
    call.allow_descent(stream.cells());
    if (group.acknowledge(exact_id(call, i))) ++acknowledged;
  }
  if (acknowledged > 0) call.changed(1, {});
  set_count(reply, acknowledged);
}

void summarise_pending(CollectionCall& call, Values& out) {
  const ConsumerGroup group = group_of_key(call, open_stream(call), 1, 2);
  set_count(*out.add_values(), group.count_pending());
  const auto span = group.span_of_pending();
  span ? set_id(call, *out.add_values(), span->first) : set_null(*out.add_values());
  span ? set_id(call, *out.add_values(), span->last) : set_null(*out.add_values());
  Value& consumers = *out.add_values();
  consumers.mutable_null_array();
  group.walk_consumers([&](BytesView name, UnixMs /*seen_at*/) {
    if (const std::uint64_t count = group.count_pending(name); count > 0) {
      Values& pair = *consumers.mutable_array()->add_values()->mutable_array();
      call.set_bulk(*pair.add_values(), name);
      call.set_bulk(*pair.add_values(), std::to_string(count));
    }
    return call.goes_on();
  });
}

void run_xpending(CollectionCall& call, Value& reply) {
  Values& out = *reply.mutable_array();
  if (call.words() == 3) return summarise_pending(call, out);
  if (call.words() < 6 || call.words() > 9) return call.fail(kSyntaxError);
  const bool has_idle = call.says(3, "idle");
  const std::uint64_t least_idle = has_idle ? amount(call, 4) : 0;
  const int first = has_idle ? 5 : 3;
  std::uint64_t left = amount(call, first + 2);
  const IdRange range{end_of_range(call, first, End::kLower),
                      end_of_range(call, first + 1, End::kUpper)};
  ConsumerGroup::Owner owner;
  if (first + 3 < call.words()) owner = call.text(first + 3);
  const ConsumerGroup group = group_of_key(call, open_stream(call), 1, 2);
  if (left == 0) return;
  group.walk_pending(range, owner, [&](const PendingEntry& one) {
    const std::uint64_t idle = time_since(call, one.delivered_at);
    if (idle < least_idle) return true;
    Values& parts = *out.add_values()->mutable_array();
    set_id(call, *parts.add_values(), one.id);
    call.set_bulk(*parts.add_values(), one.consumer);
    set_count(*parts.add_values(), idle);
    set_count(*parts.add_values(), one.deliveries);
    return --left > 0 && call.goes_on();
  });
}

// --- XCLAIM and XAUTOCLAIM have the group at position 2, and the consumer at 3.

struct ClaimOptions {
  std::uint64_t least_idle = 0;
  UnixMs delivered_at = 0;
  std::optional<std::uint64_t> deliveries = {};
  bool is_forced = false;
  bool returns_ids = false;
  StreamId last = {};
};

class Claims {
 public:
  enum class Outcome : std::uint8_t { kClaimed, kSkipped, kRemoved };

  explicit Claims(CollectionCall& call)
      : call_(call),
        stream_(open_stream(call)),
        group_(group_of_key(call, stream_, 1, 2)),
        consumer_(new_name(call, 3)) {
    call.deliver(kReserveForMoves);  // Failed consumers may have used up that of workers.
  }

  const Stream& stream() const { return stream_; }
  ConsumerGroup& group() { return group_; }

  // An entry that has left the stream stops being pending.
  Outcome claim(StreamId id, const ClaimOptions& options, Values& out) {
    if (!stream_.has(id)) {
      if (group_.acknowledge(id)) call_.changed(1, {});
      return Outcome::kRemoved;
    }
    const auto before = group_.find_pending(id);
    const bool is_due =
        before ? time_since(call_, before->delivered_at) >= options.least_idle : options.is_forced;
    if (!is_due) return Outcome::kSkipped;
    if (!std::exchange(has_seen_consumer_, true)) see_consumer(call_, 1, group_, consumer_);
    const std::uint64_t deliveries = (before ? before->deliveries : 1) + !options.returns_ids;
    group_.put_pending(
        {id, Bytes(consumer_), options.delivered_at, options.deliveries.value_or(deliveries)});
    Value& part = *out.add_values();
    options.returns_ids ? set_id(call_, part, id) : set_entry(call_, part, id, *stream_.find(id));
    return Outcome::kClaimed;
  }

 private:
  CollectionCall& call_;
  const Stream stream_;
  ConsumerGroup group_;
  const BytesView consumer_;
  bool has_seen_consumer_ = false;
};

// Returns nullopt for a negative number, which Redis takes for the default.
std::optional<std::uint64_t> claim_argument(CollectionCall& call, int position,
                                            const std::string& option) {
  const auto number = parse_integer(call.text(position));
  if (!number) call.fail("ERR Invalid " + option + " option argument for XCLAIM");
  return number >= 0 ? std::optional(static_cast<std::uint64_t>(*number)) : std::nullopt;
}

void parse_claim_options(CollectionCall& call, int position, ClaimOptions& options) {
  const UnixMs now = call.now();
  for (int i = position; i < call.words() && call.goes_on(); ++i) {
    const auto has = [&](std::string_view option) {
      return i + 1 < call.words() && call.says(i, option);
    };
    if (call.says(i, "force")) {
      options.is_forced = true;
    } else if (call.says(i, "justid")) {
      options.returns_ids = true;
    } else if (has("idle")) {
      const std::uint64_t idle = claim_argument(call, ++i, "IDLE").value_or(0);
      options.delivered_at = idle > now ? now : now - idle;
    } else if (has("time")) {
      options.delivered_at = std::min(claim_argument(call, ++i, "TIME").value_or(now), now);
    } else if (has("retrycount")) {
      options.deliveries = claim_argument(call, ++i, "RETRYCOUNT");
    } else if (has("lastid")) {
      options.last = exact_id(call, ++i);
    } else {
      call.fail("ERR Unrecognized XCLAIM option '" + quotable(call.text(i), 128) + "'");
    }
  }
}

void run_xclaim(CollectionCall& call, Value& reply) {
  Claims claims(call);
  ClaimOptions options{amount(call, 4, "ERR Invalid min-idle-time argument for XCLAIM"),
                       call.now()};
  int end = 5;
  while (end < call.words() && StreamId::parse(call.text(end))) ++end;
  parse_claim_options(call, end, options);
  if (!call.goes_on()) return;
  if (const GroupProgress progress = claims.group().progress(); options.last > progress.last) {
    claims.group().set_progress({options.last, progress.entries_read});
    call.changed(1, {});
  }
  Values& out = *reply.mutable_array();
  for (int i = 5; i < end && call.goes_on(); ++i) {
    call.allow_descent(claims.stream().cells());
    claims.claim(exact_id(call, i), options, out);
  }
}

void run_xautoclaim(CollectionCall& call, Value& reply) {
  constexpr std::uint64_t kChecksForEachClaim = 10;
  constexpr std::string_view kBadCount = "ERR COUNT must be > 0";
  ClaimOptions options{amount(call, 4, "ERR Invalid min-idle-time argument for XAUTOCLAIM"),
                       call.now()};
  const StreamId first = end_of_range(call, 5, End::kLower);
  std::uint64_t left = 100;
  for (int i = 6; i < call.words() && call.goes_on(); ++i) {
    if (call.choice(i, "count", "justid")) {
      options.returns_ids = true;
    } else if (left = call.count(++i, 1, kBadCount); left > INT64_MAX / StreamId::kBytes) {
      call.fail(kBadCount);
    }
  }
  Claims claims(call);
  Values& parts = *reply.mutable_array();
  Value& cursor = *parts.add_values();
  Values& claimed = *parts.add_values()->mutable_array();
  Values& removed = *parts.add_values()->mutable_array();
  auto next = claims.group().pending_from(first);
  for (std::uint64_t checks = kChecksForEachClaim * left;
       next && checks > 0 && left > 0 && call.goes_on(); --checks) {
    const Claims::Outcome outcome = claims.claim(next->id, options, claimed);
    if (outcome == Claims::Outcome::kRemoved) set_id(call, *removed.add_values(), next->id);
    if (outcome != Claims::Outcome::kSkipped) --left;
    next = claims.group().pending_from(next->id.next());
    if (call.reply_bytes() >= kBytesForConsumer) break;
  }
  set_id(call, cursor, next ? next->id : StreamId());
}

}  // namespace

namespace row {

// Redis asks only for the right to write, although these commands return entries.
constexpr Use kClaims{Effect::kUpdates, kReadAndWrite, kUpdates.shown};
constexpr Use kClaimsIdle{Effect::kUpdates, kReadAndWrite, kRemovesFrom.shown};

// clang-format off
constexpr CommandSpec kGroupCommands[] = {
  {"xack", -4, run_xack, Feature::kStreams, kOnStreams, {kWrite, kFast},
   one_key(kUpdates), kShortReply, Work::kDescents, kHandlersEvent,
   {"5.0.0", "O(M log N) for M entries", "Acknowledges pending entries"}},
  {"xautoclaim", -6, run_xautoclaim, Feature::kStreams, kOnStreams, {kWrite, kFast},
   one_key(kClaimsIdle), kLongReply, Work::kDescents, kHandlersEvent,
   {"6.2.0", "O(M log N) for M entries", "Finds idle pending entries, and takes them over"}},
  {"xclaim", -6, run_xclaim, Feature::kStreams, kOnStreams, {kWrite, kFast},
   one_key(kClaims), kLongReply, Work::kDescents, kHandlersEvent,
   {"5.0.0", "O(M log N) for M entries", "Takes over pending entries"}},
  {"xgroup", -4, run_xgroup, Feature::kStreams, kOnStreams, {kWrite, kDenyOom},
   key_after_subcommand(kUpdates), kShortReply, Work::kDescents, kHandlersEvent,
   {"5.0.0", "O(M log N) for M pending entries of a deleted consumer",
    "Creates, moves and deletes groups and consumers"},
   {.subcommands = "create createconsumer delconsumer destroy setid"}},
  {"xpending", -3, run_xpending, Feature::kStreams, kOnStreams, {kReadOnly},
   one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"5.0.0", "O(M log N) for M entries or consumers", "Describes the pending entries of a group"}},
};
// clang-format on

}  // namespace row

CommandGroup group_commands() { return row::kGroupCommands; }

}  // namespace steward::kv
