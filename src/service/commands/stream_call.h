// What the commands on streams share: their arguments, and the parts of their replies. An error
// fails the call, as in collection_call.h.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "service/commands/collection_call.h"
#include "service/data/consumer_group.h"

namespace steward::kv {

inline constexpr std::string_view kInvalidStreamId =
    "ERR Invalid stream ID specified as stream command argument";

// A consumer must get through a backlog that exceeds one reply, and it asks again anyway. So its
// commands end early at about these sizes, which are part of Feature::kStreams.
inline constexpr std::uint64_t kEntriesForConsumer = 1000;
inline constexpr std::uint64_t kBytesForConsumer = 512 << 10;

// --- Arguments, by their positions

inline Stream open_stream(CollectionCall& call, int key = 1) {
  return Stream(call.open(key).cells());
}

StreamId exact_id(CollectionCall& call, int position);
// It also takes "-" and "+".
StreamId id_or_extreme(CollectionCall& call, int position, End end = End::kLower);
// It also takes an ID after "(", and then returns the neighbour within the range.
StreamId end_of_range(CollectionCall& call, int position, End end);
// A negative number counts as 0.
std::uint64_t amount(CollectionCall& call, int position, std::string_view error = kNotAnInteger);
// Returns the name of a group or a consumer that the command may create.
BytesView new_name(CollectionCall& call, int position);

// These fail if the group is missing. Redis has one text for the commands that have already found
// the key, and another for the rest.
ConsumerGroup group_of_found_key(CollectionCall& call, const Stream& stream, int key, int group);
ConsumerGroup group_of_key(CollectionCall& call, const Stream& stream, int key, int group,
                           std::string_view end_of_error = {});
// Fails with Redis' text for a subcommand whose options are wrong.
void fail_subcommand(CollectionCall& call, std::string_view command);
// Returns whether the subcommand has one of its numbers of words, and fails otherwise.
bool has_words(CollectionCall& call, int least, int most);

// Notes that the consumer is active, and creates it if necessary.
void see_consumer(CollectionCall& call, int key, ConsumerGroup& group, BytesView consumer);
// The clocks of gateways differ, so the time may be in the future.
inline std::uint64_t time_since(const CollectionCall& call, UnixMs time) {
  return call.now() - std::min(time, call.now());
}

// --- Replies

inline void set_id(CollectionCall& call, Value& part, StreamId id) {
  call.set_bulk(part, id.text());
}
void set_entry(CollectionCall& call, Value& part, StreamId id, Stream::Fields fields);

// A walk ends with the entry that reaches either limit.
struct Portion {
  std::uint64_t entries = UINT64_MAX;
  std::uint64_t bytes = UINT64_MAX;
  bool descends = false;
};
// Returns the IDs of the entries.
std::vector<StreamId> add_entries(CollectionCall& call, const Stream& stream, IdRange range,
                                  Portion portion, Values& out);

}  // namespace steward::kv
