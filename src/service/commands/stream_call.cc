#include "service/commands/stream_call.h"

#include <algorithm>

#include "common/varint.h"
#include "service/request/words.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

std::string quoted_argument(CollectionCall& call, int position) {
  return "'" + quotable(call.text(position), limits::kMaxKeyBytes) + "'";
}

StreamId id_in(CollectionCall& call, BytesView text, End end) {
  const auto id = StreamId::parse(text, end == End::kUpper ? UINT64_MAX : 0);
  if (!id) call.fail(kInvalidStreamId);
  return id.value_or(StreamId());
}

}  // namespace

// --- arguments

StreamId exact_id(CollectionCall& call, int position) {
  return id_in(call, call.text(position), End::kLower);
}

StreamId id_or_extreme(CollectionCall& call, int position, End end) {
  const BytesView text = call.text(position);
  if (text == "-") return {};
  return text == "+" ? StreamId::highest() : id_in(call, text, end);
}

StreamId end_of_range(CollectionCall& call, int position, End end) {
  const BytesView text = call.text(position);
  if (!text.starts_with('(')) return id_or_extreme(call, position, end);
  const StreamId outside = id_in(call, text.substr(1), end);
  const auto inside = end == End::kLower ? outside.next() : outside.previous();
  if (inside) return *inside;
  call.fail(end == End::kLower ? "ERR invalid start ID for the interval"
                               : "ERR invalid end ID for the interval");
  return {};
}

std::uint64_t amount(CollectionCall& call, int position, std::string_view error) {
  const auto number = parse_integer(call.text(position));
  if (!number) call.fail(error);
  return static_cast<std::uint64_t>(std::max<std::int64_t>(number.value_or(0), 0));
}

// Each pending entry repeats both names.
BytesView new_name(CollectionCall& call, int position) {
  static_assert(limits::kMaxKeyBytes == 1024);
  if (call.text(position).size() <= limits::kMaxKeyBytes) return call.text(position);
  call.fail("ERR the name of a group or consumer exceeds 1024 bytes");
  return {};
}

ConsumerGroup group_of_found_key(CollectionCall& call, const Stream& stream, int key, int group) {
  ConsumerGroup found(stream, call.text(group));
  if (found.exists()) return found;
  call.fail("NOGROUP No such consumer group " + quoted_argument(call, group) + " for key name " +
            quoted_argument(call, key));
  return found;
}

ConsumerGroup group_of_key(CollectionCall& call, const Stream& stream, int key, int group,
                           std::string_view end_of_error) {
  ConsumerGroup found(stream, call.text(group));
  if (found.exists()) return found;
  call.fail("NOGROUP No such key " + quoted_argument(call, key) + " or consumer group " +
            quoted_argument(call, group).append(end_of_error));
  return found;
}

void fail_subcommand(CollectionCall& call, std::string_view command) {
  call.fail("ERR unknown subcommand or wrong number of arguments for '" +
            quotable(call.text(1), 128) + "'. Try " + std::string(command) + " HELP.");
}

bool has_words(CollectionCall& call, int least, int most) {
  if (call.words() >= least && call.words() <= most) return true;
  call.fail("ERR wrong number of arguments for '" + std::string(call.spec().name) + "|" +
            lower_case(call.text(1)) + "' command");
  return false;
}

void see_consumer(CollectionCall& call, int key, ConsumerGroup& group, BytesView consumer) {
  const bool is_new = group.see_consumer(consumer, call.now());
  call.changed(key, is_new ? "xgroup-createconsumer" : "");
}

// --- replies

void set_entry(CollectionCall& call, Value& part, StreamId id, Stream::Fields fields) {
  Values& entry = *part.mutable_array();
  set_id(call, *entry.add_values(), id);
  Values& words = *entry.add_values()->mutable_array();
  while (!fields.empty() && call.goes_on()) {
    const std::size_t length = take_number(fields);
    call.set_bulk(*words.add_values(), fields.substr(0, length));
    fields.remove_prefix(length);
  }
}

std::vector<StreamId> add_entries(CollectionCall& call, const Stream& stream, IdRange range,
                                  Portion portion, Values& out) {
  std::vector<StreamId> ids;
  if (portion.entries == 0 || !call.goes_on()) return ids;
  std::uint64_t bytes = 0;
  stream.walk(range, portion.descends, [&](StreamId id, Stream::Fields fields) {
    set_entry(call, *out.add_values(), id, fields);
    ids.push_back(id);
    bytes += fields.size();
    return ids.size() < portion.entries && bytes < portion.bytes && call.goes_on();
  });
  return ids;
}

}  // namespace steward::kv
