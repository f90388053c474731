// What `steward status` and the live page say about the epoch, a pending change and an unfinished
// upgrade. `epoch` is the last one of the verified chain.
#pragma once

#include <optional>
#include <string>

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "common/result.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Only these know who leads, because each epoch has its own views.
Statuses within_epoch(const epochs::Epoch& epoch, Statuses statuses);

// Whether a server claims a later epoch, in which case the chain may have grown.
bool claims_later_epoch(const epochs::Epoch& epoch, const Statuses& statuses);

struct ChangeStatus {
  bool is_pending = false;
  bool lacks_approval = false;
};

// Returns what a correct server says, or nullopt if too few servers of the epoch answer.
std::optional<ChangeStatus> confirmed_change(const epochs::Epoch& epoch, const Statuses& statuses);

// Returns a sentence with the next step, or nothing if no change is pending.
std::string describe_pending_change(const ChangeStatus& change);

// Returns a line for each other epoch that servers are in.
Problems find_other_epochs(const epochs::Epoch& epoch, const Statuses& statuses);

// Returns a line for the servers whose state has not reached this release's cluster version.
Problems find_unfinished_upgrade(const epochs::Epoch& epoch, const Statuses& statuses);

// Fails if there are such servers, and no correct server has reached that version.
Status check_upgraded(const epochs::Epoch& epoch, const Statuses& statuses);

}  // namespace steward::cli
