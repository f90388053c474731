#pragma once

#include "steward/state_machine.h"

namespace steward::state {

// Page keys of a server's whole state. Below kExecutionPage: the logical machine's own.
inline constexpr PageKey kExecutionPage = 0x3fffffff;
inline constexpr PageKey kTablePages = 0x40000000;   // up to kRecordsPages
inline constexpr PageKey kActionPages = 0x7f000100;  // up to kLogPages
inline constexpr PageKey kLogPages = 0x7f100000;     // up to the group of kClockPage
inline constexpr PageKey kClockPage = 0x7ffffffc;
inline constexpr PageKey kChangePage = 0x7ffffffd;
inline constexpr PageKey kRestorePage = 0x7ffffffe;
inline constexpr PageKey kOrdersPage = 0x7fffffff;
inline constexpr PageKey kServicePages = 0x80000000;

}  // namespace steward::state
