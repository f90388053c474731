// An opt-in interface for a service into which a snapshot can be restored even after it has
// executed updates (docs/protocols/storage.md#restoring). Every answer depends on the replicated
// state alone, and its words are part of Feature::kRestoreIntoEmptyStore.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "common/bytes.h"
#include "common/result.h"
#include "steward/state_machine.h"

namespace steward {

// Whose access rules are in force after a restore. Before Feature::kChosenRestoreRules it is always
// kClusterIfAny: a cluster without any rule takes the snapshot's.
enum class RulesOf : std::uint8_t { kCluster, kSnapshot, kClusterIfAny };

struct RulesChoice {
  std::optional<RulesOf> chosen = {};
  std::uint64_t seen_version = 0;  // The choice holds only for this version of the cluster's rules.
  bool is_own_snapshot = false;    // The snapshot was taken of this cluster.
};

class Restorable {
 public:
  virtual ~Restorable() = default;

  // What a restore would destroy, in words for the operator, or nullopt if the service is empty.
  // Servers ask after every update during a restore, so it has to be cheap.
  virtual std::optional<std::string> why_not_empty() const = 0;
  // What operators have set and a restore replaces, in words for them.
  virtual std::string settings() const = 0;

  // These two are part of Feature::kChosenRestoreRules. The first is encoded for the operator's
  // command. The second is given the snapshot's pages, and fails if the operator has to choose.
  virtual Bytes access_rules() const = 0;
  virtual Result<RulesOf> settle_rules(const std::map<PageKey, Bytes>& snapshot,
                                       const RulesChoice& choice) const = 0;

  // What must not go back in a restore, such as clocks and counters. Servers take it before they
  // load the snapshot, and pass it to continue_after_restore() afterwards.
  virtual Bytes lasting_state() const = 0;
  virtual void continue_after_restore(BytesView lasting, RulesOf kept) = 0;
};

}  // namespace steward
