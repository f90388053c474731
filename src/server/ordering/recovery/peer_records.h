// What a server has on record of the incarnations of its peers, so that it can tell a peer which
// has lost state (docs/protocols/state-loss.md). What peers say may be false. Not thread-safe.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "protocol/agreement/core.h"
#include "server/ordering/recovery/incarnation.h"

namespace steward::ordering {

class PeerRecords {
 public:
  using Births = std::map<ServerIndex, agreement::Birth>;
  struct Changes {
    bool durable = false;      // The changed records have to be on disk before anything is sent.
    Births reborn;             // the servers whose memory begins anew
    bool needs_hello = false;  // The sender votes in a run that it has not introduced here.
  };

  PeerRecords(bool byzantine, std::map<ServerIndex, wire::Life> lives,
              std::map<ServerIndex, Bytes> said)
      : byzantine_(byzantine), peers_(std::move(lives)), said_(std::move(said)) {}

  // Empty if the peer has no record.
  wire::Life of(ServerIndex peer) const;
  // Whether the peer's disk remembers the incarnation on record, and all that was heard of it.
  bool fits(ServerIndex peer, const wire::Hello& hello) const;
  // When each memory began, unless that was at the peer's first start.
  Births births() const;
  // The signed messages in which the peers said so.
  const std::map<ServerIndex, Bytes>& said() const { return said_; }
  // The peers that, in this run, have voted although they had forgotten votes on record here.
  const std::set<ServerIndex>& outdated_voters() const { return outdated_voters_; }

  // Records a Hello that fits. If this server `has_lost_state`, now or earlier, then the reach of a
  // peer without a record is unknown.
  void on_hello(ServerIndex from, const wire::Life& life, const Bytes& header, bool has_lost_state,
                Changes& changes);
  // Compares a Hello that fits with the record that a vote of its run has replaced, if any.
  void judge_voter(ServerIndex from, const wire::Hello& hello);
  // Records the incarnation with which a vote came. Returns false for an earlier one or a copy.
  bool on_vote(ServerIndex from, const wire::Life& life, bool has_lost_state, Changes& changes);
  // This server has lost state, so its peers may have told it of a greater reach.
  void forget_reaches();
  // The records that have changed since the last call.
  std::map<ServerIndex, wire::Life> take_dirty();

 private:
  agreement::Birth birth_of(ServerIndex peer, const wire::Life& life) const;
  bool note(ServerIndex from, const wire::Life& life, bool has_lost_state, Changes& changes);
  void put_on_record(ServerIndex from, const wire::Life& life, bool has_lost_state,
                     Changes& changes);

  const bool byzantine_;
  std::map<ServerIndex, wire::Life> peers_;
  std::map<ServerIndex, Bytes> said_;
  std::set<ServerIndex> dirty_;
  std::map<ServerIndex, wire::Life> replaced_;  // by a vote, until the Hello of its run
  std::set<ServerIndex> outdated_voters_;
};

}  // namespace steward::ordering
