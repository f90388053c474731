// PeerIncarnations knows whether this peer may vote, and when each peer last lost its state. From
// that it tells which view changes no longer bind their senders
// (docs/protocols/state-loss.md#recovering-a-server). It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>

#include "protocol/agreement/core.h"
#include "protocol/agreement/reader.h"

namespace steward::agreement {

class PeerIncarnations {
 public:
  // `options` outlives this object.
  explicit PeerIncarnations(const Options& options)
      : options_(options), voting_(options.voting), since_(options.since), known_(options.born) {}

  // This returns whether this peer may promise anything, which
  // server/ordering/recovery/readmission.h decides.
  bool voting() const { return voting_; }
  // This returns when this peer's state began, or zero if it has never been lost.
  std::uint64_t since() const { return since_; }
  void start_voting() { voting_ = true; }
  void lose_state(std::uint64_t since);

  // This returns true if the incarnation is newer than the known one, so that more may be
  // forgotten.
  [[nodiscard]] bool record_incarnation(PeerId peer, const Birth& birth);
  // This notes the incarnations that another peer's view change proves. A Byzantine peer may have
  // told only some peers that it lost its state, and those would refuse a new view that is made of
  // what it sent before. They therefore show its signed statement.
  void record_reported(const std::map<PeerId, Birth>& births);

  // This returns true if `peer` does not remember this view change, and so may vote below its view.
  bool is_forgotten(PeerId peer, const wire::ViewChange& body) const;
  bool is_refused_by_others(PeerId peer, const wire::ViewChange& body) const;
  bool has_ever_lost_state(PeerId peer) const;
  // This returns whether a view change in this peer's own records still holds. One from before a
  // state loss says less than this peer had promised by then.
  bool still_holds(const wire::ViewChange& own) const;
  // This writes the known incarnations into this peer's view change. Paxos trusts what a peer says
  // of the others, so a new leader need not have heard it from them. PBFT shows their signatures.
  void add_to(wire::ViewChange& own) const;

  // These bytes end a saved core. They are empty if no peer has ever lost its state, because the
  // first release saved its cores without them.
  void encode(Bytes& out) const;
  bool decode(Reader& in);

 private:
  const Options& options_;
  bool voting_;
  std::uint64_t since_;
  std::map<PeerId, Birth> known_;     // A peer that is missing here has its first state.
  std::map<PeerId, Birth> reported_;  // Other peers have shown these in their view changes.
};

}  // namespace steward::agreement
