// The options of SET and GETEX, and the deadlines that commands name.
#pragma once

#include <cstdint>
#include <optional>

#include "service/commands/call.h"
#include "service/data/keyspace.h"

namespace steward::kv {

struct TimeUnit {
  std::int64_t ms = 1;
  bool is_relative = true;

  bool operator==(const TimeUnit&) const = default;
};

struct SetOptions {
  bool only_new = false;
  bool only_present = false;
  const Bytes* only_equal_to = nullptr;
  const Bytes* only_at_revision = nullptr;
  bool get = false;
  bool keeps_deadline = false;
  bool persists = false;  // only of GETEX
  const Bytes* time = nullptr;
  TimeUnit unit;

  bool compares() const { return only_equal_to != nullptr || only_at_revision != nullptr; }
  bool is_conditional() const { return only_new || only_present || compares(); }
};

// Both return nullopt for a syntax error. The options point into the command.
std::optional<SetOptions> parse_set_options(const Command& command, Rules rules);
std::optional<SetOptions> parse_getex_options(const Command& command);

// The later of agreed time, which may lag, and the client's.
UnixMs time_of(const Keyspace& map, const Call& call);

// Returns nullopt with the error in `reply`. A time before 1970 gives 0.
enum class Times { kPositive, kAny };
std::optional<UnixMs> parse_deadline(const Keyspace& map, const Call& call, BytesView text,
                                     TimeUnit unit, Times accepted, Value& reply);

// Sets the deadline of a key that exists, or deletes the key if the deadline has passed.
void expire_at(Keyspace& map, const Call& call, UnixMs deadline);

}  // namespace steward::kv
