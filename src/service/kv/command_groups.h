// The commands are grouped by subject. Each group is one source file, which holds its handlers and
// the rows that describe them. A new group is declared here and listed in command_table.cc.
//
// A handler is called with a number of arguments that its row accepts, and with keys and values
// within wire/limits.h.
#pragma once

#include <span>

#include "service/kv/command_spec.h"

namespace steward::kv {

std::span<const CommandSpec> collection_commands();
std::span<const CommandSpec> expiry_commands();
std::span<const CommandSpec> key_commands();
std::span<const CommandSpec> message_commands();
std::span<const CommandSpec> number_commands();
std::span<const CommandSpec> script_commands();
std::span<const CommandSpec> search_commands();
std::span<const CommandSpec> string_commands();

// Completes the row of a command whose first argument is its only key.
constexpr CommandSpec one_key(CommandSpec spec) {
  spec.first_key = spec.last_key = spec.key_step = 1;
  return spec;
}

// Completes the row of a command that has a key at its first argument and at every `step` after it.
constexpr CommandSpec many_keys(CommandSpec spec, int step) {
  spec.first_key = 1;
  spec.last_key = -1;
  spec.key_step = step;
  return spec;
}

}  // namespace steward::kv
