// What servers and gateways both need to know of a blocking pop, or a blocking read of streams.
#pragma once

#include <cstdint>
#include <set>

#include "common/bytes.h"
#include "common/result.h"
#include "service/request/command_spec.h"

namespace steward::kv {

// `spec` accepts the command. A read of streams waits only if it is valid and has the option BLOCK.
bool waits(const CommandSpec& spec, const Command& command);

// In milliseconds, of which 0 means no limit. The command waits. The message of an error is the
// reply.
Result<std::uint64_t> timeout_of(const CommandSpec& spec, const Command& command);

// The following functions have the same conditions.

// Whether the arguments other than the timeout are valid.
bool has_valid_options(const CommandSpec& spec, const Command& command);
// The keys from which the command may take elements.
std::set<Bytes> sources_of(const CommandSpec& spec, const Command& command);
// Whether a pop takes the tail of a list, or the highest scores.
bool takes_upper_end(const CommandSpec& spec, const Command& command);

}  // namespace steward::kv
