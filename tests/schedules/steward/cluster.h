// Tries every schedule of three sites of the Steward protocol (docs/verification.md).
//
// A signed message may reach a site at any later time, repeatedly or never, and a site may learn of
// the election of any global view at any time. Neither counts as a fault. These are the faults:
//   - A site does not see a message that it has signed until later, although others may. A
//     Byzantine representative can do that, because it combines the shares.
//   - A site restarts.
//   - A representative asks for local reports when a correct one would not.
//
// No two sites may execute different batches at one number, and an opening batch must be empty.
// Until all sites have executed all numbers, some step without a fault must change the state.
#pragma once

#include <set>

#include "../search.h"
#include "bounds.h"

namespace steward::schedules::global {

// A search that reaches these cases shows that it is not vacuous.
enum class Witness {
  kAllExecuted,
  kNewBatchInLastView,
  kBatchCarriedOver,  // A site has accepted a batch that an earlier leader site first proposed.
  kBatchReplaced,     // Two batches were proposed for one number.
  kGapFilled,
  kOpeningInLaterView,
  kProposalInLaterLocalView,
};

struct Findings {
  Outcome outcome;
  std::size_t site_states = 0;
  std::set<Witness> witnesses;
};

Findings explore(const Bounds& bounds, const Limits& limits);

}  // namespace steward::schedules::global
