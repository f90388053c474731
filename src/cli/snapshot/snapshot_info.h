// The file info.json of a snapshot (docs/protocols/storage.md#snapshots-for-backups). It is apart
// from the manifest, because the stored format of a manifest allows no further field.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/time.h"
#include "crypto/sha256.h"

namespace steward::cli {

struct SnapshotSize {
  std::uint64_t bytes = 0;            // of the file `state`
  std::optional<std::uint64_t> keys;  // of the key-value store

  bool operator==(const SnapshotSize&) const = default;
};

struct SnapshotInfo {
  UnixMs taken_at = 0;  // by the clock of the operator's machine
  SnapshotSize size;
  Bytes history;  // as in RestoreProgress, or empty if the cluster has recorded none
};

// `state` is the digest of the snapshot, which the checksum covers too.
std::string to_text(const SnapshotInfo& info, const crypto::Digest& state);
// Accepts only what to_text writes for this state.
std::optional<SnapshotInfo> parse_snapshot_info(std::string_view text, const crypto::Digest& state);

// Whole lines for the operator.
std::string describe_snapshot(const SnapshotSize& size, const std::optional<SnapshotInfo>& info);

}  // namespace steward::cli
