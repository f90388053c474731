// Cuts the contents of a snapshot into the steps that restore it. The same snapshot and size give
// the same steps, so an interrupted restore can go on where it was. Not thread-safe.
#pragma once

#include <deque>

#include "common/features.h"
#include "common/result.h"
#include "server/state/backup/snapshot_walk.h"
#include "wire/restore.pb.h"

namespace steward::state {

// Fails unless a state of this cluster version can be a snapshot that this program restores.
Status check_snapshot_version(Rules version);

class RestoreSteps {
 public:
  // `hash_key` is that of the snapshot's cluster, unless that cluster has adopted another one.
  // A step has less than twice `step_bytes`, apart from the name of its last record.
  RestoreSteps(const crypto::Digest& snapshot, Bytes hash_key, std::size_t step_bytes);

  const Bytes& id() const { return id_; }
  // For a walk through the snapshot, which must end before this object does.
  SnapshotWalk::Visitor visitor();
  // Makes the last step. The walk is complete.
  void finish();
  // The steps that have been made since the last call.
  std::deque<wire::RestoreStep> take() { return std::exchange(ready_, {}); }

 private:
  void add_page(PageKey key, BytesView content);
  void add_record(std::uint8_t tree, RecordKey key, std::uint64_t tag, BytesView value);
  void count(std::size_t bytes);
  void close_step();

  const std::size_t step_bytes_;
  Bytes id_;
  Bytes hash_key_;
  crypto::Digest digest_{};
  wire::RestoreStep open_;
  std::size_t open_bytes_ = 0;
  std::uint64_t made_ = 0;
  std::deque<wire::RestoreStep> ready_;
};

}  // namespace steward::state
