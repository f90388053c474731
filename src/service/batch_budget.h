// An opt-in interface for a service that limits the work of each client key within one ordered
// batch.
#pragma once

#include "steward/state_machine.h"

namespace steward {

class BatchBudget {
 public:
  virtual ~BatchBudget() = default;
  // Renews all budgets. Snapshots are taken between batches, so budgets are no part of the state.
  virtual void begin_batch() = 0;
};

// It has no effect on a service without budgets.
inline void begin_batch_of(StateMachine& service) {
  if (auto* budget = dynamic_cast<BatchBudget*>(&service)) budget->begin_batch();
}

}  // namespace steward
