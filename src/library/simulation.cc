#include "steward/simulation.h"

#include <cstdint>
#include <limits>
#include <sstream>

#include "library/own_service.h"
#include "sim/run.h"

namespace steward {

Result<std::uint64_t> simulate(const Simulation& simulation) {
  if (!simulation.service || !simulation.update)
    return bad_input("a simulation needs both `service` and `update`");
  if (Status fits = library::check_for_own_service(simulation.cluster); !fits) return fits.error();
  sim::RunOptions options;
  options.world.seed = simulation.seed;
  options.world.service = simulation.service;
  options.world.workload.update = simulation.update;
  options.world.workload.read_percent = 0;
  options.duration = simulation.duration;
  options.byzantine = simulation.seed % 2 == 0;
  options.vary_load = options.stop_at_violation = true;
  // The caller chooses the updates, and would have no way to raise a budget.
  options.max_events = options.max_bytes = std::numeric_limits<std::uint64_t>::max();
  const auto report = sim::run(simulation.cluster, options);
  if (!report) return report.error();
  if (report->passed()) return report->updates;
  std::ostringstream told;
  sim::print(*report, told);
  return Error{ErrorCode::kUnhealthy, told.str()};
}

}  // namespace steward
