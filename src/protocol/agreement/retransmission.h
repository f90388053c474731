// Retransmission lets peers catch up (docs/protocols/agreement.md#catching-up). A peer that makes
// no progress sends a Status to all, at times that status_exchange.h decides. Each peer answers
// with the committed batches that the sender lacks, its own votes for what is in flight, and its
// stable checkpoint. This class gives those answers and takes the batches from them. It is not
// thread-safe.
#pragma once

#include <cstdint>
#include <map>

#include "protocol/agreement/checkpointing.h"
#include "protocol/agreement/core.h"
#include "protocol/agreement/current_view.h"
#include "protocol/agreement/normal_case.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/peer_incarnations.h"
#include "protocol/agreement/status_exchange.h"
#include "protocol/agreement/status_sender.h"
#include "protocol/agreement/suspicion.h"
#include "protocol/agreement/view_changer.h"

namespace steward::agreement {

class Retransmission {
 public:
  // All references outlive this object.
  Retransmission(const Options& options, OrderedLog& log, StatusExchange& exchange,
                 const PeerIncarnations& incarnations, const CurrentView& view,
                 Suspicion& suspicion, StatusSender& status, const Checkpointing& checkpoints,
                 const NormalCase& normal_case, ViewChanger& view_changer,
                 metrics::Counters& rejections)
      : options_(options),
        log_(log),
        exchange_(exchange),
        incarnations_(incarnations),
        view_(view),
        suspicion_(suspicion),
        status_(status),
        checkpoints_(checkpoints),
        normal_case_(normal_case),
        view_changer_(view_changer),
        rejections_(rejections) {}

  void set_rules(Rules rules) { repeats_by_name_ = rules.has(Feature::kNamedRepeats); }
  void on_status(const Message& message, Actions& actions);
  void on_committed(const Message& message, Actions& actions);
  // This sends a committed batch to each peer that suspects the leader or has asked, if this peer
  // is one of the f that follow it. A leader that neglects that peer is faulty, so one of those f
  // is correct.
  void relay(const RelayCommit& commit, Actions& actions) const;
  // This sends all peers the promises that this peer has made and that are still of use.
  void resend_promises(Actions& actions) const;

 private:
  bool has_room_for_next(PeerId peer);
  bool takes_new_offer(PeerId peer, const wire::Status& status);
  // These two return the first batch that they have left unsent, or 0.
  Sequence answer(const Message& message, bool may_repeat, Actions& actions) const;
  Sequence resend_slots(const Message& message, bool may_repeat, Actions& actions) const;
  bool resend_open_slot(const Message& message, Sequence n, bool may_repeat,
                        Actions& actions) const;
  bool has_gap(const Message& message) const;
  bool is_of_use(const Message& message, Sequence n) const;
  bool misses_proposal(PeerId peer, const wire::Status& status) const;

  const Options& options_;
  OrderedLog& log_;
  StatusExchange& exchange_;
  const PeerIncarnations& incarnations_;
  const CurrentView& view_;
  Suspicion& suspicion_;
  StatusSender& status_;
  const Checkpointing& checkpoints_;
  const NormalCase& normal_case_;
  ViewChanger& view_changer_;
  metrics::Counters& rejections_;
  bool repeats_by_name_ = false;
  std::uint64_t offers_ = 0;
  // A peer that takes one of the offers up to this has not yet seen the last answer to it.
  std::map<PeerId, std::uint64_t> spent_offers_;
};

}  // namespace steward::agreement
