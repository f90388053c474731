// NormalCase orders batches within one view (docs/protocols/agreement.md#normal-case). The leader
// proposes a batch for each sequence number, and the followers accept it, with a Prepare under PBFT
// and an Accept under Paxos. The subclasses in pbft.h and paxos.h supply those messages, and say
// what follows from a quorum of them. The votes are kept in the log. It is not thread-safe.
#pragma once

#include <optional>

#include "protocol/agreement/ballot.h"
#include "protocol/agreement/batch_fetcher.h"
#include "protocol/agreement/core.h"
#include "protocol/agreement/current_view.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/peer_incarnations.h"
#include "protocol/agreement/slot.h"
#include "protocol/agreement/status_exchange.h"
#include "protocol/agreement/status_sender.h"
#include "protocol/agreement/suspicion.h"

namespace steward::agreement {

class NormalCase {
 public:
  // All references outlive this object.
  NormalCase(const Options& options, OrderedLog& log, StatusExchange& exchange,
             const PeerIncarnations& incarnations, const CurrentView& view, Suspicion& suspicion,
             StatusSender& status, BatchFetcher& batches, metrics::Counters& rejections)
      : options_(options),
        log_(log),
        exchange_(exchange),
        incarnations_(incarnations),
        view_(view),
        suspicion_(suspicion),
        status_(status),
        batches_(batches),
        rejections_(rejections) {}
  virtual ~NormalCase() = default;

  bool can_propose() const;
  void propose(wire::BatchPtr batch, Actions& actions);
  // This proposes what the plan of a new view binds, if this peer leads that view.
  void propose_bound(Actions& actions);
  // This returns false if the message is not a proposal or vote of this protocol.
  virtual bool receive(const Message& message, Actions& actions) = 0;
  // This answers Core::is_spare.
  virtual bool is_redundant(const wire::AgreementMessage& body) const = 0;
  // This returns true if a batch is proposed here, or a correct peer votes for one, that is not
  // committed.
  bool has_open_slots() const;

  // This sends this peer's votes for one slot again, to one peer or to all, with the same bytes as
  // before.
  void resend_votes(Sequence n, const Slot& slot, bool with_proposal, std::optional<PeerId> to,
                    Actions& actions) const;
  void resend_all_votes(Actions& actions) const;
  // This acts on the quorums that formed while this peer could not vote. Others may have voted in
  // that time for what this peer had voted for before it restarted.
  void resume_voting(Actions& actions);

  virtual void check_invariants() const = 0;

 protected:
  void on_proposal(const Ballot& ballot, const Message& message, Actions& actions);
  void on_accept(const Ballot& ballot, const Message& message, Actions& actions);
  // This returns true if the ballot is for the installed view, inside the window and still open.
  // Otherwise it counts the reason.
  bool admit(const Ballot& ballot, PeerId from, Actions& actions);
  bool has_quorum(const Slot& slot) const {
    return is_backed(slot, view_.number(), view_.leader(), options_.quorums.quorum());
  }

  const Options& options_;
  OrderedLog& log_;
  StatusExchange& exchange_;
  const PeerIncarnations& incarnations_;
  const CurrentView& view_;
  Suspicion& suspicion_;
  StatusSender& status_;
  BatchFetcher& batches_;
  metrics::Counters& rejections_;

 private:
  virtual wire::AgreementMessage proposal_body(const Ballot& ballot) const = 0;
  virtual wire::AgreementMessage accept_body(const Ballot& ballot) const = 0;
  // A quorum has accepted the slot's proposal. Each further vote causes another call.
  virtual void on_quorum(Sequence n, const Slot& slot, Actions& actions) = 0;
  // This sends again what the phases after the accept have sent for this slot.
  virtual void resend_later_votes(Sequence n, const Slot& slot, std::optional<PeerId> to,
                                  Actions& actions) const = 0;

  bool leads() const { return view_.is_leader() && view_.installed() && incarnations_.voting(); }
  bool abstains(Sequence n) const { return n <= log_.abstains_through(view_.number()); }
  Sequence next_sequence() const;
  void propose_at(Sequence n, wire::BatchPtr batch, Actions& actions);
  void ask_if_passed_by(Sequence n, PeerId voter, Actions& actions);
};

}  // namespace steward::agreement
