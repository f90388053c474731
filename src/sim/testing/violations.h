// In every test program that links the simulator, a violation that any checker finds fails the
// running test. That includes the runs that run_seeds() and run_apart() fork. Only a test that
// provokes violations needs this header.
//
// A declaration holds from the call until the end of the test. Call these functions, and run the
// checkers, on the test's thread.
#pragma once

#include <string>

namespace steward::sim {

// Violations that begin with `prefix` do not fail the test, and it fails if there is none.
void expect_violation(std::string prefix);

// Violations that begin with `prefix` do not fail the test, and need not occur.
void allow_violation(std::string prefix);

}  // namespace steward::sim
