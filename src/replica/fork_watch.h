// Compares the digests of this server's checkpoints with those of the other sites. Any difference
// is reported. When a quorum of sites agrees on another digest, the server stops and keeps its data
// (docs/protocols/forks.md).
//
// Answers may be lies. Not thread-safe.
#pragma once

#include <map>
#include <optional>

#include "replica/outbox.h"

namespace steward::replica {

class ForkWatch {
 public:
  // Both outlive it.
  ForkWatch(const ClusterConfig& config, Outbox& box) : config_(config), box_(box) {}

  // `stopped` is the reason for which an earlier run has stopped.
  void open(std::optional<wire::ForkStatus> stopped, std::map<Sequence, Bytes> digests);
  void start();

  void on_checkpoint(Sequence sequence, const crypto::Digest& digest);
  // A transfer is about to replace the state, so all servers are asked at once.
  void on_transfer(bool is_running);
  void on_timer();
  void on_question(ServerId from, const wire::DigestQuestion& question);
  void on_answer(ServerId from, const wire::DigestAnswer& answer);

  bool has_stopped() const { return stopped_.has_value(); }
  void add_status(wire::StatusReply& reply) const;

 private:
  struct Checkpoint {
    Sequence sequence = 0;
    Bytes digest;
    bool operator==(const Checkpoint&) const = default;
  };

  bool differs(const Checkpoint& other) const;
  std::uint32_t servers_with(SiteId site, const Checkpoint& checkpoint) const;
  bool ask(bool all);
  void judge(SiteId site, const Checkpoint& checkpoint);

  const ClusterConfig& config_;
  Outbox& box_;
  std::map<Sequence, Bytes> own_;
  std::map<ServerId, Checkpoint> answers_;    // the last of each
  std::map<SiteId, Checkpoint> differences_;  // each by the word of a correct server of that site
  std::optional<wire::ForkStatus> stopped_;
  std::uint32_t rounds_ = 0;
  bool has_timer_ = false;
  bool has_asked_all_ = false;  // in this round
  bool is_transferring_ = false;
};

}  // namespace steward::replica
