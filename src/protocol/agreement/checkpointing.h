// Checkpointing makes checkpoints stable, and asks the host for a snapshot when this peer is behind
// one (docs/protocols/agreement.md#checkpoints-and-the-window). It is not thread-safe.
//
// Under PBFT, a Checkpoint{n,D} leaves once (n,D) and the host's state there are durable. The
// checkpoint is stable with a quorum of equal votes, and only if this peer's own host has a durable
// state too. What lies below it is then never needed again, here or, beyond f failures, there.
//
// Under Paxos, a checkpoint is stable as soon as this peer's host holds it durably. Peers below it
// are served from the tail of the log or with a snapshot.
//
// A peer that is behind tries batches first. A stable checkpoint that batches can still reach makes
// the host fetch a snapshot only if a status interval has brought no progress.
#pragma once

#include <map>
#include <optional>

#include "protocol/agreement/core.h"
#include "protocol/agreement/current_view.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/peer_incarnations.h"
#include "protocol/agreement/reader.h"
#include "protocol/agreement/slot.h"
#include "protocol/agreement/status_exchange.h"
#include "protocol/agreement/status_sender.h"

namespace steward::agreement {

class Checkpointing {
 public:
  // All references outlive this object.
  Checkpointing(const Options& options, OrderedLog& log, const StatusExchange& exchange,
                const PeerIncarnations& incarnations, const CurrentView& view, StatusSender& status,
                metrics::Counters& rejections)
      : options_(options),
        log_(log),
        exchange_(exchange),
        incarnations_(incarnations),
        view_(view),
        status_(status),
        rejections_(rejections) {}

  void on_taken(const CheckpointTaken& taken, Actions& actions);
  // This takes a Checkpoint message, which only PBFT has.
  void on_vote(const Message& message, Actions& actions);
  void on_stable_checkpoint(const Message& message, Actions& actions);
  // This takes a verified certificate above the stable checkpoint, which the peer `from` has shown.
  void learn(const wire::StableCheckpoint& certificate, PeerId from, Actions& actions);
  // This sends this peer's votes for the checkpoints above `above` again, to one peer or to all.
  void resend_votes(Sequence above, std::optional<PeerId> to, Actions& actions) const;

  // This returns true if a checkpoint is ahead of this peer, and the host has not been asked for
  // it.
  bool has_snapshot_to_request() const { return ahead_ && !ahead_->requested; }
  void request_snapshot(Actions& actions);
  void on_snapshot_installed(const wire::StableCheckpoint& certificate, Actions& actions);
  void on_snapshot_gone(Sequence n, Actions& actions);

  void check_invariants() const;
  // A saved core holds these two fields in separate places.
  void encode_ahead(Bytes& out) const;
  bool decode_ahead(Reader& in);
  void encode_votes(Bytes& out) const;
  bool decode_votes(Reader& in);

 private:
  // This is a certified checkpoint that this peer has not reached yet.
  struct Ahead {
    wire::StableCheckpoint certificate;
    PeerId from = 0;
    bool requested = false;
  };

  void try_stable(Sequence n, Actions& actions);
  void make_stable(const wire::StableCheckpoint& certificate, Actions& actions);

  const Options& options_;
  OrderedLog& log_;
  const StatusExchange& exchange_;
  const PeerIncarnations& incarnations_;
  const CurrentView& view_;
  StatusSender& status_;
  metrics::Counters& rejections_;
  std::optional<Ahead> ahead_;
  std::map<Sequence, Votes> votes_;  // All keys are inside the window.
};

}  // namespace steward::agreement
