// Commands that the gateway answers itself: about the connection, the server and the commands.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "gateway/commands/command_row.h"
#include "gateway/session.h"

namespace steward::gateway {

std::span<const LocalCommand> local_commands();

// The row of a command or, for a container, of its subcommand.
CommandRow look_up(const kv::Command& command);

// What can be said against a command, local or the service's, before it runs; starts with its code.
std::optional<std::string> check_command(CommandRow row, const kv::Command& command);

// Service commands first, then local ones; no subcommands.
std::vector<const kv::CommandSpec*> all_commands();
const kv::CommandSpec* find_any(std::string_view name);

}  // namespace steward::gateway
