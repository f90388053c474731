// One hash, set, list or sorted set as a plain vector, or a NaiveStream. It knows only the commands
// and options of workloads/collection_commands.h, and shares no code with the store.
#pragma once

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/time.h"
#include "sim/checks/naive_rules.h"
#include "sim/checks/naive_stream.h"

namespace steward::sim {

// The strings and numbers of a reply, or the code of its error. A null has none. The members of a
// set or a hash are sorted.
using FlatReply = std::vector<Bytes>;

// The type that a command needs: 'H', 'S', 'L', 'Z' or 'X'.
char type_needed_by(BytesView name);
bool may_write(BytesView name);
// It is empty unless the command touches only the members that it names.
std::vector<Bytes> members_named_by(const CommandWords& command);

struct NaiveCollection {
  using Entry = std::pair<Bytes, Bytes>;  // a member, with its value or score

  char type = 0;
  std::vector<Entry> entries = {};
  std::optional<UnixMs> deadline = {};
  NaiveStream stream = {};

  bool exists() const { return !entries.empty() || stream.exists(); }

  // SPOP takes the members of `told`, if it may. The caller has checked the type.
  FlatReply perform(const CommandWords& command, const FlatReply& told, UnixMs now);
};

}  // namespace steward::sim
