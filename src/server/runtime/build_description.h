// Tells apart the builds of one release, for `steward status`.
#pragma once

#include <string>

namespace steward::runtime {

// Names the compiler, the processor and the main libraries, as in "g++ 12.2.0, x86_64, glibc 2.36,
// …". If a library can tell its version at run time, the version is that of the loaded copy.
std::string build_description();

}  // namespace steward::runtime
