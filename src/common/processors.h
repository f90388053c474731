// The number of processors that this process may use (docs/architecture.md#threads). Thread-safe.
#pragma once

#include <cstddef>
#include <string>

namespace steward {

// Returns the processors of the affinity mask, limited by the cgroup quota. The result is at least
// 1. The first call determines it, so that all pools of a process follow the same number.
std::size_t usable_processors();

// Returns the least of `processors` and the quotas of the process's cgroup and its visible
// ancestors, in cgroups v1 and v2. A fractional quota is rounded up. A file that is missing,
// unreadable or malformed sets no limit. It reads /proc and the cgroups below the directory `root`,
// which is empty except in tests.
std::size_t limit_by_cgroups(std::size_t processors, const std::string& root);

}  // namespace steward
