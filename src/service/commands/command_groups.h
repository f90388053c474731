// The commands are grouped by subject. Each group is one source file, which holds its handlers and
// the rows that describe them. A new group is declared here and listed in command_table.cc.
//
// A handler is called with a number of arguments that its row accepts, and with keys and values
// within wire/limits.h.
#pragma once

#include <span>

#include "service/request/rows.h"

namespace steward::kv {

using CommandGroup = std::span<const CommandSpec>;

CommandGroup algebra_commands();
CommandGroup expiry_commands();
CommandGroup group_commands();
CommandGroup history_commands();
CommandGroup key_commands();
CommandGroup list_commands();
CommandGroup member_commands();
CommandGroup message_commands();
CommandGroup pop_commands();
CommandGroup script_commands();
CommandGroup search_commands();
CommandGroup sorted_set_commands();
CommandGroup stream_commands();
CommandGroup stream_info_commands();
CommandGroup stream_read_commands();
CommandGroup string_commands();

}  // namespace steward::kv
