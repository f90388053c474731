// Mathematical functions whose results are correctly rounded. There is only one such result, so it
// depends on neither the processor nor the version of a library. Each function counts its work
// (lua_hooks.h).
#pragma once

#include <cstdint>
#include <lua.hpp>

namespace steward::script {

double exact_power(double base, double exponent);

// The nearest number to mantissa * 2^exponent.
double exact_scale(std::uint64_t mantissa, std::int64_t exponent);

// Adds the functions of `math` that Lua leaves to the platform to the table on top of the stack.
void add_exact_math(lua_State* lua);

}  // namespace steward::script
