// The commands of the key-value service.
#pragma once

#include <span>
#include <string_view>

#include "service/request/checked_command.h"
#include "service/request/words.h"

namespace steward::kv {

std::span<const CommandSpec> commands();

// It ignores case, and returns null if the service has no such command.
const CommandSpec* find_command(std::string_view name);

// The results point into the first argument.
CheckedCommand check(const Command& command, Rules rules = Rules::newest());
CheckedRequest check(const Request& request, Rules rules);

}  // namespace steward::kv
