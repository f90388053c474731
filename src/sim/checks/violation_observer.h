// One function can observe every violation that any checker of this process finds. Test programs
// use it to fail the running test (sim/testing/violations.h).
#pragma once

#include <string>

namespace steward::sim {

using ViolationObserver = void (*)(const std::string& what);

// Call this before any checker exists. The observer runs on the checker's thread, and forked
// processes inherit it.
void observe_violations(ViolationObserver observer);

}  // namespace steward::sim
