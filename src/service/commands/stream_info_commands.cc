// XINFO has its key at position 2.

#include <optional>

#include "service/commands/command_groups.h"
#include "service/commands/stream_call.h"

namespace steward::kv {
namespace {

// Fills a map whose keys are constants.
class InfoMap {
 public:
  InfoMap(CollectionCall& call, Value& part) : call_(call), map_(*part.mutable_map()) {}

  Value& add(std::string_view name) {
    call_.set_bulk(*map_.add_values(), name);
    return *map_.add_values();
  }
  Values& add_list(std::string_view name) { return *add(name).mutable_array(); }
  void add_text(std::string_view name, BytesView text) { call_.set_bulk(add(name), text); }
  void add_count(std::string_view name, std::optional<std::uint64_t> count) {
    count ? set_count(add(name), *count) : set_null(add(name));
  }

 private:
  CollectionCall& call_;
  Values& map_;
};

Stream described_stream(CollectionCall& call) {
  const Stream stream = open_stream(call, 2);
  if (!stream.exists()) call.fail("ERR no such key");
  return stream;
}

void add_progress(const Stream& stream, const ConsumerGroup& group, InfoMap& info) {
  const GroupProgress progress = group.progress();
  const bool is_known = progress.entries_read != GroupProgress::kUnknown;
  info.add_text("last-delivered-id", progress.last.text());
  info.add_count("entries-read", is_known ? std::optional(progress.entries_read) : std::nullopt);
  info.add_count("lag", stream.lag_of(progress));
}

void describe_consumers(CollectionCall& call, Values& out) {
  if (!has_words(call, 4, 4)) return;
  const ConsumerGroup group = group_of_found_key(call, described_stream(call), 2, 3);
  group.walk_consumers([&](BytesView name, UnixMs seen_at) {
    InfoMap info(call, *out.add_values());
    info.add_text("name", name);
    info.add_count("pending", group.count_pending(name));
    info.add_count("idle", time_since(call, seen_at));
    return call.goes_on();
  });
}

void describe_groups(CollectionCall& call, Values& out) {
  if (!has_words(call, 3, 3)) return;
  const Stream stream = described_stream(call);
  ConsumerGroup::walk_all(stream, [&](const ConsumerGroup& group) {
    InfoMap info(call, *out.add_values());
    info.add_text("name", group.name());
    info.add_count("consumers", group.count_consumers());
    info.add_count("pending", group.count_pending());
    add_progress(stream, group, info);
    return call.goes_on();
  });
}

void add_pending(CollectionCall& call, const ConsumerGroup& group, ConsumerGroup::Owner owner,
                 std::uint64_t most, InfoMap& info) {
  info.add_count("pel-count", group.count_pending(owner));
  Values& out = info.add_list("pending");
  group.walk_pending({}, owner, [&](const PendingEntry& one) {
    Values& parts = *out.add_values()->mutable_array();
    set_id(call, *parts.add_values(), one.id);
    if (!owner) call.set_bulk(*parts.add_values(), one.consumer);
    set_count(*parts.add_values(), one.delivered_at);
    set_count(*parts.add_values(), one.deliveries);
    return --most > 0 && call.goes_on();
  });
}

void add_whole_groups(CollectionCall& call, const Stream& stream, std::uint64_t most, Values& out) {
  ConsumerGroup::walk_all(stream, [&](const ConsumerGroup& group) {
    InfoMap info(call, *out.add_values());
    info.add_text("name", group.name());
    add_progress(stream, group, info);
    add_pending(call, group, {}, most, info);
    Values& consumers = info.add_list("consumers");
    group.walk_consumers([&](BytesView name, UnixMs seen_at) {
      InfoMap of_consumer(call, *consumers.add_values());
      of_consumer.add_text("name", name);
      of_consumer.add_count("seen-time", seen_at);
      add_pending(call, group, name, most, of_consumer);
      return call.goes_on();
    });
    return call.goes_on();
  });
}

// Returns the most items of each list, or nullopt without FULL.
std::optional<std::uint64_t> parse_full(CollectionCall& call) {
  constexpr std::uint64_t kUsualItems = 10;
  if (call.words() == 3) return std::nullopt;
  const bool has_count = call.words() == 6 && call.says(4, "count");
  if (!call.says(3, "full") || (call.words() != 4 && !has_count)) fail_subcommand(call, "XINFO");
  const std::int64_t count = has_count ? call.integer(5) : -1;
  if (count < 0) return kUsualItems;
  return count == 0 ? UINT64_MAX : static_cast<std::uint64_t>(count);
}

void describe_stream(CollectionCall& call, Value& reply) {
  const Stream stream = described_stream(call);
  const auto most = parse_full(call);
  const Stream::Counters& counters = stream.counters();
  InfoMap info(call, reply);
  info.add_count("length", counters.length);
  // These describe the memory of Redis, and some libraries insist on them.
  info.add_count("radix-tree-keys", 0);
  info.add_count("radix-tree-nodes", 0);
  info.add_text("last-generated-id", counters.last.text());
  info.add_text("max-deleted-entry-id", counters.last_deleted.text());
  info.add_count("entries-added", counters.entries_added);
  info.add_text("recorded-first-entry-id", stream.first_id().text());
  if (most) {
    add_entries(call, stream, {}, {.entries = *most}, info.add_list("entries"));
    return add_whole_groups(call, stream, *most, info.add_list("groups"));
  }
  info.add_count("groups", ConsumerGroup::count_in(stream));
  for (const auto& [name, id] :
       {std::pair("first-entry", stream.first_id()), {"last-entry", stream.newest_id()}}) {
    const auto fields = stream.find(id);
    fields ? set_entry(call, info.add(name), id, *fields) : set_null(info.add(name));
  }
}

void run_xinfo(CollectionCall& call, Value& reply) {
  if (call.says(1, "stream")) return describe_stream(call, reply);
  if (call.says(1, "groups")) return describe_groups(call, *reply.mutable_array());
  if (call.says(1, "consumers")) return describe_consumers(call, *reply.mutable_array());
  call.fail("ERR " + unsupported_subcommand_error(call.command()));
}

}  // namespace

namespace row {

// clang-format off
constexpr CommandSpec kStreamInfoCommands[] = {
  {"xinfo", -3, run_xinfo, Feature::kStreams, kOnStreams, {kReadOnly},
   key_after_subcommand(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"5.0.0", "O(M log N) for M items", "Describes a stream, its groups or their consumers"},
   {.subcommands = "consumers groups stream"}},
};
// clang-format on

}  // namespace row

CommandGroup stream_info_commands() { return row::kStreamInfoCommands; }

}  // namespace steward::kv
