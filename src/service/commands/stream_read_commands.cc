// XREAD and XREADGROUP make one attempt, and leave the waiting to the gateway.

#include <algorithm>
#include <optional>
#include <vector>

#include "common/probe.h"
#include "service/commands/command_groups.h"
#include "service/commands/stream_call.h"
#include "service/request/history_stream.h"
#include "service/request/request_limits.h"
#include "service/request/stream_read.h"

namespace steward::kv {
namespace {

// The streams of a read share the limits, so that none is starved.
Portion portion_for_consumer(const StreamRead& read) {
  if (read.count > 0) return {.entries = read.count};
  const auto streams = static_cast<std::uint64_t>(read.keys);
  return {std::max<std::uint64_t>(kEntriesForConsumer / streams, 1), kBytesForConsumer / streams};
}

// Each stream gives at least one entry, so many large ones can still fill a reply.
bool has_enough_for_consumer(const CollectionCall& call) {
  return call.reply_bytes() >= limits::kMaxServiceResultBytes / 2;
}

StreamRead checked_read(CollectionCall& call) {
  const StreamRead read = StreamRead::parse(call.spec(), call.command());
  if (read.timeout_ms && call.is_in_script()) {
    call.fail("ERR " + call.command().args(0) +
              " command is not allowed with BLOCK option from scripts");
  }
  if (!read.error.empty()) call.fail(read.error);
  return read;
}

// Returns the list for the entries of this key.
Values& add_stream(CollectionCall& call, int key, Value& reply) {
  Values& pair = *reply.mutable_listed_map()->add_values()->mutable_array();
  call.set_bulk(*pair.add_values(), call.text(key));
  return *pair.add_values()->mutable_array();
}

// A watcher may go on from an entry that is kept, or from the last one that has left. It may also
// name a time, or an entry that this server has yet to execute.
bool has_missed_history(const Stream& history, StreamId seen) {
  const Stream::Counters& counters = history.counters();
  const bool is_to_come = seen.sequence > counters.last.sequence && seen.ms >= counters.last.ms;
  return seen.sequence != 0 && !is_to_come && seen != counters.last_deleted && !history.has(seen);
}

void run_xread(CollectionCall& call, Value& reply) {
  const StreamRead read = checked_read(call);
  reply.mutable_null_array();
  for (int key = read.first_key; key < read.end_of_keys() && call.goes_on(); ++key) {
    const Stream stream = open_stream(call, key);
    if (call.says(read.id_of(key), "$")) continue;
    if (call.says(read.id_of(key), ">")) {
      return call.fail(
          "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> "
          "<consumer> option.");
    }
    const StreamId seen = exact_id(call, read.id_of(key));
    if (prefix_of_history_stream(call.text(key)) && has_missed_history(stream, seen)) {
      probe<"watcher has missed entries of a history">();
      return call.fail(
          "LOST the history does not hold all changes since this revision: read the keys again");
    }
    const bool asks_again = read.timeout_ms.has_value();
    if (seen >= stream.newest_id() || (asks_again && has_enough_for_consumer(call))) continue;
    const Portion portion = asks_again || read.count > 0 ? portion_for_consumer(read) : Portion();
    add_entries(call, stream, {seen.next().value()}, portion, add_stream(call, key, reply));
  }
}

// Reads one stream for one consumer.
class GroupRead {
 public:
  GroupRead(CollectionCall& call, const StreamRead& read, int key)
      : call_(call),
        read_(read),
        key_(key),
        stream_(open_stream(call, key)),
        group_(group_of_key(call, stream_, key, read.group_at, " in XREADGROUP with GROUP option")),
        consumer_(new_name(call, read.group_at + 1)) {}

  void deliver_new(Value& reply) {
    GroupProgress progress = group_.progress();
    if (!call_.goes_on() || progress.last >= stream_.newest_id()) return;
    if (has_enough_for_consumer(call_)) return;
    probe<"group delivers new entries">();
    see_consumer(call_, key_, group_, consumer_);
    for (const StreamId id :
         add_entries(call_, stream_, {progress.last.next().value()}, portion_for_consumer(read_),
                     add_stream(call_, key_, reply))) {
      if (!call_.goes_on()) return;
      stream_.advance(progress, id);
      if (read_.needs_acknowledgement) group_.put_pending({id, Bytes(consumer_), call_.now()});
    }
    group_.set_progress(progress);
  }

  void deliver_again(StreamId after, Value& reply) {
    if (!call_.goes_on()) return;
    see_consumer(call_, key_, group_, consumer_);
    Values& out = add_stream(call_, key_, reply);
    const Portion portion = portion_for_consumer(read_);
    const std::size_t before = call_.reply_bytes();
    for (auto left = portion.entries; left > 0 && call_.reply_bytes() - before < portion.bytes;
         --left) {
      const auto pending = group_.pending_from(after.next(), consumer_);
      if (!pending || !call_.goes_on()) return;
      after = pending->id;
      if (const auto fields = stream_.find(after)) {
        set_entry(call_, *out.add_values(), after, *fields);
        group_.put_pending({after, pending->consumer, call_.now(), pending->deliveries + 1});
      } else {
        Values& removed = *out.add_values()->mutable_array();
        set_id(call_, *removed.add_values(), after);
        removed.add_values()->mutable_null_array();
      }
    }
  }

 private:
  CollectionCall& call_;
  const StreamRead& read_;
  const int key_;
  const Stream stream_;
  ConsumerGroup group_;
  const BytesView consumer_;
};

void run_xreadgroup(CollectionCall& call, Value& reply) {
  const StreamRead read = checked_read(call);
  call.deliver(kReserveForWorkers);
  reply.mutable_null_array();
  for (int key = read.first_key; key < read.end_of_keys() && call.goes_on(); ++key) {
    GroupRead one(call, read, key);
    const int id = read.id_of(key);
    if (call.says(id, "$")) {
      return call.fail(
          "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history "
          "of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ "
          "ID would just return an empty result set.");
    }
    const StreamId after = call.says(id, ">") ? StreamId::highest() : exact_id(call, id);
    after == StreamId::highest() ? one.deliver_new(reply) : one.deliver_again(after, reply);
  }
}

}  // namespace

namespace row {

// Redis asks only for the right to read, although the command takes entries from other consumers.
constexpr Use kConsumes{Effect::kUpdates, kReadAndWrite, kReads.shown};

// clang-format off
constexpr CommandSpec kStreamReadCommands[] = {
  {"xread", -4, run_xread, Feature::kStreams, kOnStreams, {kReadOnly, kBlocking},
   keys_after_streams(1, kReads), kLongReply, Work::kDescents, kNoEvent,
   {"5.0.0", "O(log N + M) for M entries", "Returns the entries after an ID, or waits for one"}},
  {"xreadgroup", -7, run_xreadgroup, Feature::kStreams, kOnStreams, {kWrite, kBlocking},
   keys_after_streams(4, kConsumes), kLongReply, Work::kDescents, kHandlersEvent,
   {"5.0.0", "O(M log N) for M entries", "Delivers entries to one consumer of a group"}},
};
// clang-format on

}  // namespace row

CommandGroup stream_read_commands() { return row::kStreamReadCommands; }

}  // namespace steward::kv
