#include "server/ordering/shared_parts.h"

#include "common/check.h"
#include "server/step/timer_owners.h"

namespace steward::ordering {

SharedParts::SharedParts(const EpochConfig& epoch, const step::layout::Stored& stored,
                         Confirmation confirmation,
                         const EmptyBatches::Options& empty_batch_options, step::Outbox& box)
    : transit(epoch.cluster, box),
      signing(make_threshold_sign(epoch)),
      evidence(signing, epoch.keys, epoch.domain, box),
      convicts(epoch, evidence, box),
      signer(epoch, signing, evidence, box),
      start_wait(epoch.cluster, epoch.nonce, confirmation, stored.start, box),
      gate(epoch, stored, confirmation, start_wait, box),
      window(make_update_window(epoch.cluster)),
      flow(epoch.cluster, window),
      spacing(epoch.cluster, box),
      empty_batches(empty_batch_options, box),
      last_leaders(epoch, stored.leaders, box),
      beats(epoch, box),
      site_echoes(epoch, beats, box),
      impatience(epoch.site().quorums(), stored.agreement, box),
      conditions(epoch, box),
      detours(epoch, site_echoes, conditions, box),
      lead(epoch, beats, site_echoes, conditions, box),
      site_(epoch.self.site) {}

void SharedParts::on_timer(step::TimerName timer) {
  using Own = step::SharedTimer;
  const auto own = step::timer_of<Own>(timer.timer_class);
  STEWARD_CHECK(own.has_value());
  switch (*own) {
    case Own::kSigning:
      return signer.on_timer();
    case Own::kEvidence:
      return evidence.on_timer();
    case Own::kTransit:
      return transit.on_timer();
    case Own::kStartWait:
      return start_wait.on_timer();
    case Own::kSynced:
      return beats.on_timer(timer.number);
    case Own::kSiteEcho:
      site_echoes.on_timer();
      return lead.on_round();
    case Own::kLeaving:
      return lead.on_handover_timer();
    case Own::kLeaderSilence:
      return lead.on_silence_timer();
    case Own::kSpacing:
      return spacing.on_timer();
  }
}

void SharedParts::on_pace_message(ServerId from, const wire::PaceMessage& message) {
  // An answer stands for a vote that would come as quickly.
  if (message.has_echo() && gate.voting()) beats.answer(from, message.echo());
  if (message.has_impatient()) impatience.on_message(from.server, message.impatient());
  if (message.has_convicted()) convicts.on_message(from, message.convicted());
  if (message.has_link_question()) convicts.on_link_question(from);
  if (!message.has_echo_answer()) return;
  if (from.site == site_) return beats.on_answer(from.server, message.echo_answer());
  site_echoes.on_answer(from, message.echo_answer());
}

std::set<ServerId> SharedParts::avoided_servers() const {
  std::set<ServerId> avoided = convicts.of_other_sites();
  avoided.insert(conditions.leaving().begin(), conditions.leaving().end());
  return avoided;
}

void SharedParts::seal_output(bool may_promise, step::Output& output) {
  lead.watch_output();
  gate.seal_output(may_promise);
  beats.time_work();
  transit.finish(output);
  detours.copy_output(lead.is_busy());
}

Ordering::Memory SharedParts::memory() const {
  using enum Ordering::Memory;
  if (gate.is_recovering()) return kServerHasLostState;
  if (gate.is_outvoted()) return kPeersHaveLostState;
  return gate.voting() && !start_wait.waits() ? kConfirmed : kUnconfirmed;
}

void SharedParts::add_status(wire::PaceStatus& status) const {
  status.set_beat_us(static_cast<std::uint64_t>(beats.length().count()));
  slow_holders.add_status(status);
  detours.add_status(status);
  lead.add_status(status);
}

void SharedParts::check_invariants() const {
  signer.check_invariants();
  gate.check_invariants();
  flow.check_invariants();
  empty_batches.check_invariants();
}

}  // namespace steward::ordering
