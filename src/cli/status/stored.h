// What clients have stored, as operators are told it.
#pragma once

#include <string>

#include "cli/status/problem.h"
#include "steward/state_machine.h"

namespace steward::cli {

// The limit itself is seldom reached: full is when most of it is used and a value may not fit.
bool is_full(const MemoryFigures& memory);

Problems find_full_store(const MemoryFigures& memory);

// Returns one line.
std::string describe_stored(const MemoryFigures& memory);

}  // namespace steward::cli
