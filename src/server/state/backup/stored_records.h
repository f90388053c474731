// The records of the snapshot in a store, opened without a server or a service. For tools that
// check a stopped server. Until a snapshot of a new epoch contains a state, they are the records of
// the state that the server has inherited.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "common/ids.h"
#include "storage/records/forest.h"

namespace steward::state {

class StoredRecords {
 public:
  // Fails with kCorrupt if the pages of the snapshot do not match its digest.
  static Result<StoredRecords> open(const storage::Store& store);

  Sequence sequence() const { return sequence_; }
  records::Forest& forest() const { return *forest_; }
  const std::vector<records::Pin>& trees() const { return trees_; }

  struct Findings {
    std::uint64_t records = 0;
    std::uint64_t bytes = 0;  // that were read
    std::uint64_t holes = 0;  // ranges that are damaged
  };
  // Reads every node. `progress` is given what has been found so far, every few megabytes.
  Result<Findings> verify(const std::function<void(const Findings&)>& progress = {}) const;

 private:
  std::shared_ptr<records::Forest> forest_ = std::make_shared<records::Forest>();
  Sequence sequence_ = 0;
  std::vector<records::Pin> trees_;
};

}  // namespace steward::state
