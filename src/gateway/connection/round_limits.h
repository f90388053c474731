// The commands that cannot share a round with all others (connection.h).
#pragma once

#include "gateway/commands/command_row.h"
#include "service/request/kv.pb.h"

namespace steward::gateway {

// Whether the earlier commands of the round have to be answered before this one.
inline bool needs_answer_first(CommandRow row, const kv::Request& earlier, bool has_write) {
  if (earlier.commands().empty()) return false;
  // A blocking pop begins with a read under the gateway's own login, and its result is awaited for
  // longer than any other. A move can share an update that is needed anyway.
  if (row.spec->blocks()) return !row.spec->moves() || !has_write;
  // ACL LOG has to show the refusals of the earlier commands, and an earlier CONFIG GET must not
  // show a later CONFIG SET.
  return row.is(Inquiry::kAclLog) || (row.is(Inquiry::kConfigSet) && earlier.wants_memory());
}

}  // namespace steward::gateway
