// A snapshot in a directory: the state, its manifest, and copies of the cluster file and of the
// public keys (docs/protocols/storage.md#snapshots-for-backups). What is read is untrusted.
#pragma once

#include <cstdio>
#include <functional>
#include <memory>
#include <string>

#include "cli/snapshot/earlier_pieces.h"
#include "cli/snapshot/manifest.h"
#include "cli/snapshot/snapshot_info.h"
#include "protocol/epochs/chain.h"
#include "server/state/backup/snapshot_walk.h"

namespace steward::cli {

// Fails for a page which shows that the state could not be restored.
Status check_restorable(PageKey key, BytesView content);

// Writes into another directory beside it, which finish() renames and the destructor removes.
class SnapshotWriter {
 public:
  // Fails if the directory exists.
  static Result<std::unique_ptr<SnapshotWriter>> create(const std::string& directory);
  ~SnapshotWriter();
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;

  Status add(BytesView piece);
  // Hands the pieces so far, which are of the state with this digest, over to `earlier`.
  Status begin_again(const crypto::Digest& digest, EarlierPieces& earlier);
  // The snapshot is durable when it returns. `keys` is the directory that has cluster.pub.
  Status finish(const epochs::Chain& chain, const std::string& keys, SnapshotManifest manifest,
                const SnapshotInfo& info);

 private:
  SnapshotWriter(std::string target, std::string directory)
      : target_(std::move(target)), directory_(std::move(directory)) {}

  Status create_state_file();

  const std::string target_;
  const std::string directory_;
  std::FILE* state_ = nullptr;
};

struct Snapshot {
  std::string directory;
  SnapshotCertificate certificate;
  ClusterConfig config;  // of the first epoch of the cluster that it was taken of
  crypto::KeyDirectory keys;
  bool may_be_stale = false;
  std::optional<SnapshotInfo> info = {};     // Release 0.3 wrote none.
  AccountabilityConfig accountability = {};  // of the epoch in which it was taken

  // Checks all but the state against the snapshot's own copies of the cluster file and keys.
  static Result<Snapshot> open(const std::string& directory);
  // Checks the same against a chain that the caller trusts, which may be shorter or longer than
  // the snapshot's. Returns the epoch in which it was signed.
  Result<epochs::EpochPtr> check_against(const epochs::Chain& known) const;
  // Reads and checks the state, and compares its size with `info`.
  Result<SnapshotSize> check_state(const state::SnapshotWalk::Visitor& visitor = {}) const;
  // Reads and checks the state, and shows its progress. `after_piece` may end that with an error.
  Status read(const std::string& activity, state::SnapshotWalk::Visitor visitor = {},
              const std::function<Status()>& after_piece = {}) const;
};

void warn_if_stale(bool may_be_stale);

// Whether the state of one cluster can be that of the other.
bool keep_the_same_account(const AccountabilityConfig& a, const AccountabilityConfig& b);

}  // namespace steward::cli
