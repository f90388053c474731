// The changes of the configuration that a seed draws. They keep the number of every server, so that
// a fault plan can go on naming it: they replace servers in place, and remove only what was added.
#pragma once

#include <optional>
#include <string>

#include "sim/workloads/reconfigurer.h"

namespace steward::sim {

struct DrawnChange {
  std::string name;
  Reconfigurer::Edit edit;  // Its result may not be a valid configuration.
};

DrawnChange draw_change(const World& world, Random& random);

}  // namespace steward::sim
