// What servers and gateways both need to know of a blocking pop.
#pragma once

#include <cstdint>

#include "common/result.h"
#include "service/kv/command_spec.h"

namespace steward::kv {

// In milliseconds, of which 0 means no limit. `spec` blocks, and accepts the command. The message
// of an error is the reply.
Result<std::uint64_t> timeout_of(const CommandSpec& spec, const Command& command);

}  // namespace steward::kv
