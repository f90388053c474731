// The commands that cannot share a round with all others (connection.h). Names are in lower case.
#pragma once

#include <string_view>

#include "service/kv/command_table.h"
#include "service/kv/kv.pb.h"

namespace steward::gateway {

// These use or forget the watched keys, so the versions of those have to arrive first.
inline bool ends_watching(std::string_view name) {
  return name == "unwatch" || name == "exec" || name == "discard" || name == "reset";
}

// These may choose another state to read from, so what was asked before them is answered first.
inline bool may_change_view(std::string_view name) { return name == "select" || name == "reset"; }

// Whether the earlier commands of the round have to be answered before this one.
inline bool needs_answer_first(const kv::CommandSpec& spec, const kv::Request& earlier,
                               bool has_write) {
  if (earlier.commands().empty()) return false;
  // A blocking pop begins with a read under the gateway's own login, and its result is awaited for
  // longer than any other. A move can share an update that is needed anyway.
  if (spec.blocks) return !spec.moves() || !has_write;
  // ACL LOG has to show the refusals of the earlier commands, and an earlier CONFIG GET must not
  // show a later CONFIG SET.
  return spec.name == "acl|log" || (spec.name == "config|set" && earlier.wants_memory());
}

// What is written after these may be another user's.
inline bool may_change_user(std::string_view name, const kv::Command& command) {
  return name == "auth" || name == "hello" || name == "reset" ||
         (name == "client" && command.args_size() == 3 &&
          kv::lower_case(command.args(1).substr(0, 64)) == "setname");
}

}  // namespace steward::gateway
