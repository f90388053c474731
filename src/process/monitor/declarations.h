// All counters and gauges that can appear among the counters of a server's status. The build
// collects them from the counters.h of each module.
#pragma once

#include <span>
#include <string_view>
#include <variant>

#include "common/metrics.h"

namespace steward::monitor {

struct Declaration {
  std::string_view module;  // the namespace of its counters
  std::variant<const metrics::Counter*, const metrics::Gauge*> metric;
};

std::span<const Declaration> declarations();

}  // namespace steward::monitor
