// In XREAD, "$" means the last ID of a stream. A blocking read has several attempts, so the gateway
// replaces it once, before the first. Otherwise the read would miss the entry that has woken it.
#pragma once

#include <optional>

#include "service/request/command_spec.h"

namespace steward::gateway {

// Returns the command that reads those IDs, or nullopt if `read` has no "$". `read` is valid.
std::optional<kv::Command> ask_for_tails(const kv::CommandSpec& spec, const kv::Command& read);

// Puts the reply to that command into `read`. It returns false if all IDs were "$", because an
// attempt would then be empty.
bool fill_in_tails(const kv::CommandSpec& spec, const kv::Value& tails, kv::Command& read);

}  // namespace steward::gateway
