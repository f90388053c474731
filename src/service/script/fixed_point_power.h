// Computes ordinary powers much faster than MPFR does, with the same results.
#pragma once

#include <optional>

namespace steward::script {

// Returns the correctly rounded power, or nullopt if 128-bit integers cannot determine it. That
// happens for about one in 30,000 ordinary powers, for exponents of 2^32 or more, and for arguments
// or results near the ends of the range of `double`. Thread-safe.
//
// Whether there is a result depends on the arguments alone. It decides the price of the power, so
// the algorithm changes only with a feature.
std::optional<double> fixed_point_power(double base, double exponent);

}  // namespace steward::script
