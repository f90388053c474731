// The commands are grouped by subject. Each group is one source file, which holds its handlers and
// the rows that describe them. A new group is declared here and listed in command_table.cc.
//
// A handler is called with a number of arguments that its row accepts, and with keys and values
// within wire/limits.h.
#pragma once

#include <span>

#include "service/request/command_spec.h"

namespace steward::kv {

std::span<const CommandSpec> algebra_commands();
std::span<const CommandSpec> expiry_commands();
std::span<const CommandSpec> hash_commands();
std::span<const CommandSpec> key_commands();
std::span<const CommandSpec> list_commands();
std::span<const CommandSpec> member_commands();
std::span<const CommandSpec> message_commands();
std::span<const CommandSpec> number_commands();
std::span<const CommandSpec> pop_commands();
std::span<const CommandSpec> script_commands();
std::span<const CommandSpec> search_commands();
std::span<const CommandSpec> sorted_set_commands();
std::span<const CommandSpec> string_commands();

}  // namespace steward::kv
