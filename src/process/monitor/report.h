// What a process says about itself at one moment.
#pragma once

#include <string>

#include "common/samples.h"

namespace steward::monitor {

struct Report {
  metrics::Samples samples;
  std::string why_not_ready;  // words that follow "it"; empty if the process is ready
};

}  // namespace steward::monitor
