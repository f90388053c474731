// The verdict on a cluster. `steward status` and the live page both show it. Their only other
// warnings are those of describe_slowness() and advise_on_rate(), which both call. The function is
// pure, and all statuses must be presentable (cli/client/presentable.h).
#pragma once

#include <string>
#include <vector>

#include "cli/client/round_trip.h"
#include "cli/client/witnesses.h"
#include "cli/status/clock_status.h"
#include "cli/status/health.h"
#include "cli/status/problem.h"
#include "protocol/epochs/chain.h"
#include "protocol/epochs/epoch.h"
#include "steward/state_machine.h"

namespace steward::cli {

struct Verdict {
  Health health;  // Its problems include those of the clocks, the memory and the configuration.
  Clocks clocks;
  MemoryFigures memory;            // Faulty servers cannot have made these figures up.
  std::vector<std::string> notes;  // These deserve attention, but are no problems of the cluster.
};

// What the caller knows beside the servers' answers.
struct Background {
  // Its current epoch is the one that is judged. Without a chain, its size is not judged.
  const epochs::Chain* chain = nullptr;
  // These are the problems of the last verdict in this epoch. Digests can be compared only at equal
  // sequence numbers, so a server that has diverged stays named until it is seen to agree.
  Problems earlier{};
};

Verdict judge_cluster(const epochs::Epoch& epoch, const Statuses& statuses,
                      const RoundTrips& round_trips, const Background& background = {});

}  // namespace steward::cli
