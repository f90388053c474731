// Counts the bytes and keys of a snapshot during a walk through it, so that both figures rest on
// the signed state. Not thread-safe.
#pragma once

#include <cstdint>

#include "cli/snapshot/snapshot_info.h"
#include "crypto/key_directory.h"
#include "server/state/backup/snapshot_walk.h"
#include "service/request/key_hash.h"
#include "steward/cluster_config.h"

namespace steward::cli {

class SizeCounter {
 public:
  // The settings are those of the snapshot's epoch, and the keys those of its cluster's first.
  SizeCounter(const AccountabilityConfig& accountability, const crypto::KeyDirectory& keys);

  // The visitor counts, and then calls `next`. The walk must end before this object does.
  state::SnapshotWalk::Visitor before(const state::SnapshotWalk::Visitor& next);
  // It has no number of keys if the state is not that of a key-value store on disk.
  const SnapshotSize& size() const { return size_; }

 private:
  void count_page(PageKey key, BytesView content);
  void count_record(std::uint8_t tree, RecordKey key);

  const std::uint8_t tree_of_values_;
  kv::HashKey hash_key_;
  SnapshotSize size_{0, 0};
};

}  // namespace steward::cli
