// Each client takes a file descriptor, of which the system gives a process only so many.
#pragma once

#include <cstdint>

#include "common/result.h"

namespace steward::gateway {

// Raises the process' limit of open files as far as it may be raised and `clients` need it. How
// many clients there is room for: at most `clients`. Fails when there is none.
Result<std::uint32_t> make_room_for(std::uint32_t clients, std::size_t servers = 0);

}  // namespace steward::gateway
