// An opt-in interface for a service into which a snapshot can be restored even after it has
// executed updates (docs/protocols/storage.md#restoring). Every answer depends on the replicated
// state alone, and its words are part of Feature::kRestoreIntoEmptyStore.
#pragma once

#include <optional>
#include <string>

#include "common/bytes.h"

namespace steward {

class Restorable {
 public:
  virtual ~Restorable() = default;

  // What a restore would destroy, in words for the operator, or nullopt if the service is empty.
  // Servers ask after every update during a restore, so it has to be cheap.
  virtual std::optional<std::string> why_not_empty() const = 0;
  // What operators have set and a restore replaces, in words for them.
  virtual std::string settings() const = 0;

  // What must not go back in a restore, such as clocks and counters. Servers take it before they
  // load the snapshot, and pass it to continue_after_restore() afterwards.
  virtual Bytes lasting_state() const = 0;
  virtual void continue_after_restore(BytesView lasting) = 0;
};

}  // namespace steward
