// An operator's connections to the servers that certify a snapshot and supply it. Any of them may
// lie or stay silent. It does nothing between calls. Not thread-safe.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "cli/snapshot/certificate.h"
#include "gateway/cluster_backend.h"
#include "net/client_channel.h"
#include "state/snapshot_walk.h"
#include "wire/client.pb.h"

namespace steward::cli {

class SnapshotServers {
 public:
  // Connects to the servers of the client's site, and to all others if one site's word is not
  // enough. `client` outlives the result.
  static Result<std::unique_ptr<SnapshotServers>> open(
      const gateway::ClusterBackendOptions& client);

  // Asks them to hold the state at this sequence number, or their present one if that is later.
  void hold(Sequence sequence);
  // Waits at most so long for enough of them to have signed one state since then.
  std::optional<SnapshotCertificate> certificate(Duration patience);
  // The same, but it also waits for the others, who may have signed a newer state.
  std::optional<SnapshotCertificate> newest_certificate(Duration patience);
  // Fetches the next pieces of the state that they hold at `sequence`.
  Status advance(Sequence sequence, state::SnapshotWalk& walk);

 private:
  struct Source {
    std::unique_ptr<net::ClientChannel> channel;
    bool is_down = false;
    std::optional<wire::SnapshotReply> reply;  // to the last request
    Duration spent{0};                         // waiting for it
    std::uint32_t failures = 0;                // in a row
  };

  explicit SnapshotServers(const gateway::ClusterBackendOptions& client)
      : config_(client.config), site_(client.site), keys_(*client.directory) {}

  Status connect(ServerId id, const Bytes& seed);
  std::shared_ptr<const Bytes> new_request(Sequence sequence, const wire::StateRequest* part);
  void run_until(const std::function<bool()>& is_done, Duration patience);
  bool have_all_answered() const;
  std::optional<SnapshotCertificate> best_certificate();
  Source* next_source();

  const ClusterConfig& config_;
  const SiteId site_;
  const crypto::KeyDirectory& keys_;
  boost::asio::io_context context_;
  std::map<ServerId, Source> sources_;
  std::uint64_t request_ = 0;
  std::shared_ptr<const Bytes> hold_;  // the last request, if it is one to hold a state
  std::map<std::pair<Sequence, crypto::Digest>, SnapshotCertificate> signed_;
};

}  // namespace steward::cli
