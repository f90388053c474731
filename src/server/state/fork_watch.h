// Compares the digests of this server's checkpoints with those of the other sites. Any difference
// is reported, and keeps the server from taking the state of other sites. When a quorum of sites
// agrees on another digest, the server stops and keeps its data
// (docs/protocols/state-loss.md#noticing-a-fork).
//
// Answers may be lies. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "server/step/outbox.h"
#include "steward/cluster_config.h"

namespace steward::state {

class ForkWatch {
 public:
  // Both outlive it.
  ForkWatch(const ClusterConfig& config, step::Outbox& box) : config_(config), box_(box) {}

  // `stored` is the alarm of an earlier run, or the reason for which it has stopped.
  void open(const std::optional<wire::ForkStatus>& stored, std::map<Sequence, Bytes> digests);
  void start();

  void on_checkpoint(Sequence sequence, const crypto::Digest& digest);
  // A transfer is about to replace the state, so all servers are asked at once.
  void on_transfer(bool is_running);
  void on_timer();
  void on_question(ServerId from, const wire::DigestQuestion& question);
  void on_answer(ServerId from, const wire::DigestAnswer& answer);

  bool has_stopped() const { return stopped_.has_value(); }
  // Whether the state of other sites may belong to another history, and so must not replace ours.
  bool is_disputed() const;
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
  void forget_confirmations();
  void judge(SiteId site, const Checkpoint& checkpoint);
  wire::ForkStatus alarm() const;

  const ClusterConfig& config_;
  step::Outbox& box_;
  std::map<Sequence, Bytes> own_;
  Checkpoint newest_;                         // It is kept even if no site is asked about it.
  std::map<ServerId, Checkpoint> answers_;    // the last of each
  std::map<SiteId, Checkpoint> differences_;  // each by the word of a correct server of that site
  std::set<ServerId> answered_;               // without a difference, since the newest checkpoint
  std::set<SiteId> alarmed_;                  // that have raised an alarm since then
  std::optional<wire::ForkStatus> stopped_;
  std::uint32_t rounds_ = 0;
  bool has_timer_ = false;
  bool has_asked_all_ = false;  // in this round
  bool is_transferring_ = false;
};

}  // namespace steward::state
