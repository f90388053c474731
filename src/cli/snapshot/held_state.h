// One state that the servers hold for an operator, with their certificate
// (docs/protocols/storage.md#snapshots-for-backups). Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "cli/client/site_client.h"
#include "cli/snapshot/snapshot_servers.h"

namespace steward::cli {

class HeldState {
 public:
  // A recent state has every acknowledged write. The present one needs no ordering, and may be
  // stale.
  enum class Age : std::uint8_t { kRecent, kPresent };
  struct Options {
    SiteId site = 0;
    Duration deadline{0};  // of each update
    Age age = Age::kRecent;
    bool trusts_site = false;  // as for SnapshotServers
  };

  // `own` outlives the result.
  static Result<std::unique_ptr<HeldState>> open(const process::OwnClient& own,
                                                 const Options& options);

  const SnapshotCertificate& certificate() const { return certificate_; }
  bool is_recent() const { return is_recent_; }
  SiteClient& client() { return *client_; }
  SnapshotServers& servers() { return *servers_; }

  // Fetches and checks the state, and shows its progress. `after_part` may end that with an error.
  Status read(state::SnapshotWalk::Visitor visitor, const std::function<Status()>& after_part = {});

 private:
  HeldState() = default;

  Status certify(const process::OwnClient& own, const Options& options);

  bool has_epoch_ended_ = false;
  bool is_recent_ = false;
  std::unique_ptr<SiteClient> client_;
  std::unique_ptr<SnapshotServers> servers_;
  SnapshotCertificate certificate_;
};

// Servers forget what they hold when their epoch ends, so call this after a failure. If a later
// epoch has begun, it brings `own` and the number of the site up to date, and returns true.
bool follow_to_next_epoch(process::OwnClient& own, SiteId& site);

}  // namespace steward::cli
