// The parts that the orderings of both architectures have. A part is given only parts that are
// declared above it. Constructors may write to the outbox, so the order of the members is also the
// order of those writes. Not thread-safe.
#pragma once

#include "protocol/signing/threshold_sign.h"
#include "protocol/site/update_window.h"
#include "server/ordering/convicts.h"
#include "server/ordering/empty_batches.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/evidence_keeper.h"
#include "server/ordering/flow_control.h"
#include "server/ordering/last_leaders.h"
#include "server/ordering/lead/detours.h"
#include "server/ordering/lead/lead.h"
#include "server/ordering/ordering.h"
#include "server/ordering/pace/beats.h"
#include "server/ordering/pace/impatience.h"
#include "server/ordering/pace/site_echoes.h"
#include "server/ordering/pace/slow_holders.h"
#include "server/ordering/proposal_spacing.h"
#include "server/ordering/recovery/start_wait.h"
#include "server/ordering/recovery/voting_gate.h"
#include "server/ordering/site_signer.h"
#include "server/ordering/transit.h"
#include "server/step/outbox.h"
#include "server/step/store_layout.h"
#include "server/step/timer.h"

namespace steward::ordering {

struct SharedParts {
  // `epoch` and `box` outlive this object.
  SharedParts(const EpochConfig& epoch, const step::layout::Stored& stored,
              Confirmation confirmation, const EmptyBatches::Options& empty_batch_options,
              step::Outbox& box);
  // The parts refer to each other, so they cannot be copied or moved.
  SharedParts(const SharedParts&) = delete;
  SharedParts& operator=(const SharedParts&) = delete;

  // Gives `take` the sender and the message, which it unwraps if that has come by a detour.
  template <class Take>
  void receive(ServerId from, const verify::Inbound& message, const Take& take) {
    lead.on_message(from, message);
    if (const auto* asked = std::get_if<verify::DetourAsked>(&message)) {
      return detours.pass_on(from, *asked);
    }
    const auto* detoured = std::get_if<verify::Detoured>(&message);
    if (detoured == nullptr) return take(from, message);
    if (detours.accepts(*detoured)) take(detoured->origin, verify::message_of(*detoured));
  }
  // The class must be one of step::SharedTimer.
  void on_timer(step::TimerName timer);
  // Takes echoes, their answers, complaints and lists of convicts, and ignores the other contents.
  void on_pace_message(ServerId from, const wire::PaceMessage& message);
  // No update should be forwarded to these servers.
  std::set<ServerId> avoided_servers() const;
  // Ends the step. Promises are withheld unless the server `may_promise`.
  void seal_output(bool may_promise, step::Output& output);
  // It leaves out what only a logical machine can know.
  Ordering::Memory memory() const;
  void add_status(wire::PaceStatus& status) const;
  void check_invariants() const;

  Transit transit;
  site::ThresholdSign signing;
  EvidenceKeeper evidence;
  Convicts convicts;
  SiteSigner signer;
  StartWait start_wait;
  VotingGate gate;
  site::UpdateWindow window;
  FlowControl flow;
  ProposalSpacing spacing;
  EmptyBatches empty_batches;
  LastLeaders last_leaders;
  Beats beats;
  SiteEchoes site_echoes;
  Impatience impatience;
  SlowHolders slow_holders;
  Conditions conditions;
  Detours detours;
  Lead lead;

 private:
  const SiteId site_;
};

}  // namespace steward::ordering
