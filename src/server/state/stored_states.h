// Whole shared states that a server stores beside its snapshot, because they pass from one epoch
// to the next (docs/protocols/epochs.md). Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "server/state/page_set.h"
#include "server/step/outbox.h"
#include "server/step/store_layout.h"

namespace steward::state {

class StoredStates {
 public:
  // `box` outlives it.
  StoredStates(std::shared_ptr<records::Forest> forest, step::Outbox& box)
      : forest_(std::move(forest)), box_(box) {}

  // The forest is open. A state whose records it does not hold is erased.
  void open(step::layout::Stored& stored);
  const std::map<Sequence, Pages>& by_position() const { return states_; }

  // Both sync the step's write.
  void put(Sequence position, Pages pages);
  void erase_up_to(Sequence position);

 private:
  std::shared_ptr<records::Forest> forest_;
  step::Outbox& box_;
  std::map<Sequence, Pages> states_;
};

}  // namespace steward::state
