// An operator's connections to the servers that certify a snapshot and supply it. Any of them may
// lie or stay silent. It does nothing between calls. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "cli/snapshot/certificate.h"
#include "client/connect/server_poll.h"
#include "process/own_client.h"
#include "server/state/backup/snapshot_walk.h"
#include "wire/client.pb.h"

namespace steward::cli {

class SnapshotServers {
 public:
  // It connects to the servers of `site`, and to all others if one site's certificate is not
  // enough. With `trusts_site` it is enough even where whole sites may lie.
  static Result<std::unique_ptr<SnapshotServers>> open(const process::OwnClient& own, SiteId site,
                                                       bool trusts_site);

  // How many operators agree that this one takes snapshots, by the word of any server. It counts
  // too.
  std::uint32_t consents(const Bytes& taker);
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
    epochs::Member member;
    Duration spent{0};           // waiting for it
    std::uint32_t failures = 0;  // in a row
  };

  SnapshotServers(const process::OwnClient& own, SiteId site, bool trusts_site)
      : epoch_(own.chain.epochs().back()),
        site_(site),
        trusts_site_(trusts_site),
        poll_(*own.signer, {.max_answer_bytes = limits::kMaxFrameBytes}) {}

  void send(const std::vector<epochs::Member>& members, Sequence sequence,
            const wire::StateRequest* part);
  void take_signature(ServerId from, const wire::SnapshotReply& reply);
  std::optional<SnapshotCertificate> best_certificate() const;
  Source* next_source();

  const epochs::EpochPtr epoch_;
  const SiteId site_;
  const bool trusts_site_;
  connect::ServerPoll poll_;
  std::vector<epochs::Member> members_;
  std::map<ServerId, Source> sources_;
  std::uint64_t request_ = 0;
  std::map<std::pair<Sequence, crypto::Digest>, SnapshotCertificate> signed_;
};

}  // namespace steward::cli
