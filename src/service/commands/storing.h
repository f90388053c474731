// What the commands that store or return values share.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <utility>

#include "service/commands/call.h"
#include "service/data/keyspace.h"
#include "service/request/reply.h"

namespace steward::kv {

inline const Bytes& key_of(const Call& call) { return call.command.args(1); }

// Returns false, with the error in `reply`, if the key holds a collection.
inline bool check_string(const Keyspace& map, const Call& call, Value& reply) {
  if (map.is_collection(key_of(call))) return set_error(reply, kWrongType), false;
  return true;
}

// The keys keep their deadlines. On failure the reply says why.
inline bool store(Keyspace& map, const Call& call, std::span<const Keyspace::Pair> pairs,
                  Value& reply) {
  if (!map.has_room(pairs)) return call.meet(Limit::kOutOfMemory, reply), false;
  if (!map.put(pairs)) return call.meet(Limit::kPageFull, reply), false;
  return true;
}

inline bool store(Keyspace& map, const Call& call, BytesView value, Value& reply) {
  const Keyspace::Pair pair{key_of(call), value};
  return store(map, call, std::span(&pair, 1), reply);
}

inline void set_value(Value& reply, std::optional<Bytes> value) {
  value ? reply.set_bulk(std::move(*value)) : set_null(reply);
}

// It reads no value that is longer than the request.
inline bool has_value(const Keyspace& map, BytesView key, BytesView value) {
  return map.length(key) == value.size() && map.get(key) == value;
}

// A metered command pays for a value that it reads or writes whole.
inline void charge_for_value(const Call& call, std::size_t bytes) { call.work += 2 * bytes; }

}  // namespace steward::kv
