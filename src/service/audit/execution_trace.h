// What one update reads and writes in one state, and who wrote what it reads. A payload shows most
// of that, but only the execution shows what a script touches. Not thread-safe.
#pragma once

#include <vector>

#include "service/audit/regeneration.h"
#include "service/store/touched.h"

namespace steward::audit {

class ExecutionTrace {
 public:
  // Call it before the update is executed, which may delete a record and its last writer with it.
  // The references outlive it. `most_of_members` is as in LastWriters. If it is 0, read() stays
  // empty.
  ExecutionTrace(const State& state, Touched footprint, const Account& account,
                 std::size_t most_of_members);

  // The writers of what it overwrites, of which only its reply tells. Call it before the update
  // too.
  std::vector<Node> writers_told_of() const;

  // Call these afterwards. `accepted` is the part of the payload that was not refused.
  void keep_writes_of(BytesView accepted);
  void finish();

  const Touched& touched() const { return touched_; }
  bool may_write() const { return writes() || touched_.runs_scripts; }
  bool writes() const { return !touched_.writes.empty() || touched_.writes_all; }
  const std::vector<Node>& read() const { return read_; }

 private:
  void use_whole(const std::vector<RecordId>& records);
  void add_scripts();

  const State& state_;
  const Account& account_;
  const std::size_t most_of_members_;
  Touched touched_;
  std::vector<Node> read_;
  Tags before_;  // only if scripts run
};

}  // namespace steward::audit
