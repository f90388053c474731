// A local copy of the keys, values and deadlines that a cluster had at one position. It lies in a
// temporary file, so its memory does not grow with the data. It has neither access rules nor the
// Accountability Graph. Not thread-safe.
#pragma once

#include <memory>
#include <string>

#include "cli/snapshot/held_state.h"
#include "steward/state_machine.h"

namespace steward::cli {

class FetchedStore {
 public:
  // `own` is an operator. The fetch begins again if the epoch ends meanwhile.
  static Result<FetchedStore> fetch(process::OwnClient own, HeldState::Options options,
                                    const std::string& folder);

  Result<Bytes> query(BytesView payload) const;  // It fails if the file cannot be read.

 private:
  std::unique_ptr<StateMachine> store_;
};

}  // namespace steward::cli
