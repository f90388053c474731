#pragma once

namespace steward::ordering {

// What a run still needs before it may vote in its epoch
// (docs/protocols/state-loss.md#confirmation).
enum class Confirmation {
  kNeeded,      // Its peers, and after the restart of its site the other sites, have to confirm it.
  kGiven,       // A founding or a chain link lists it, or its process is confirmed in this epoch.
  kByRecovery,  // Its store has just left quarantine, so the server has to recover.
};

}  // namespace steward::ordering
