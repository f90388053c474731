// Writes samples in the text format of Prometheus.
#pragma once

#include <string>

#include "common/samples.h"

namespace steward::monitor {

inline constexpr const char* kExpositionType = "text/plain; version=0.0.4; charset=utf-8";

// A name is "steward_", the declared name, the base unit if there is one, and "_total" for a
// counter. Values are converted to that unit.
std::string exposition(const metrics::Samples& samples);

}  // namespace steward::monitor
