// What `steward` returns to the shell; docs/operations.md lists them.
#pragma once

#include "common/result.h"

namespace steward::process {

inline constexpr int kExitOk = 0;
inline constexpr int kExitError = 1;
inline constexpr int kExitNoConnection = 2;
inline constexpr int kExitBadInput = 3;
inline constexpr int kExitUnhealthy = 5;
inline constexpr int kExitRemovedUnderUnits = 6;  // Their STEWARD_REMOVED_EXIT_CODE has this value.
inline constexpr int kExitBadArguments = 128;

// Prints "steward: <message>" on standard error, tells systemd, and returns the code for it.
int report(const Error& error);

}  // namespace steward::process
