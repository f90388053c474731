// What clients have stored, as operators are told it.
#pragma once

#include <string>

#include "steward/state_machine.h"

namespace steward::cli {

// The limit itself is seldom reached: full is when most of it is used and a value may not fit.
bool is_full(const MemoryFigures& memory);

// Whole lines.
std::string describe_stored(const MemoryFigures& memory);

}  // namespace steward::cli
