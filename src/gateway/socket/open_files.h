// Each client takes a file descriptor, of which the system gives a process only so many.
#pragma once

#include <cstdint>

#include "common/result.h"

namespace steward::gateway {

// Raises the process's limit on open files as far as possible, and returns for how many of
// `clients` there is room. It fails if there is none.
Result<std::uint32_t> make_room_for(std::uint32_t clients, std::size_t servers = 0);

}  // namespace steward::gateway
