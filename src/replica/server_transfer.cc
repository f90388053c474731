// How a server that lags becomes what a snapshot says, and goes on from there.

#include "common/check.h"
#include "common/probe.h"
#include "replica/composed_server.h"
#include "site/machine_timers.h"

namespace steward::replica {

bool ComposedServer::load_snapshot(Sequence sequence) {
  return machine_.load(snapshots_.pages().range(0, state::kExecutionPage)) && execution_.load() &&
         machine_.executed() == sequence;
}

// A peer answers a status with its stable checkpoint, if that is a newer one.
void ComposedServer::ask_for_certificate() {
  wire::AgreementMessage body;
  body.mutable_status()->set_view(core_->progress().view);
  body.mutable_status()->set_stable(snapshots_.stored().sequence);
  send(others(), wire::KIND_AGREEMENT, body);
}

std::optional<wire::StableCheckpoint> ComposedServer::certificate_in(
    const verify::Inbound& message) const {
  const auto* in = std::get_if<verify::LocalAgreement>(&message);
  if (in == nullptr || !(*in->message)->body.has_stable_checkpoint()) return std::nullopt;
  return (*in->message)->body.stable_checkpoint();
}

// The core may deliver later batches at once, and their outputs have to be signed.
void ComposedServer::tell_installed(const wire::StableCheckpoint& certificate) {
  follow_refresh();
  store_wide_state();
  step_core(agreement::SnapshotInstalled{certificate});
}

state::IdleCompaction::Stable ComposedServer::stable() const {
  return {core_->progress().stable, machine_.wide().stable};
}

// After each step. Empty batches bring the site, or all sites, to the next checkpoint.
void ComposedServer::ask_for_checkpoints() {
  if (!voting() || doubts() || lags()) return;
  const agreement::Progress now = core_->progress();
  if (idle_compaction_.wants_checkpoint(false)) {
    const Sequence interval = config_.ordering.checkpoint_interval;
    awaited_.ask(self_, (now.committed / interval + 1) * interval, now.stable, now.committed);
  }
  if (!idle_compaction_.wants_checkpoint(true)) return;
  wire::TimerExpired wish;
  wish.set_timer(site::kCheckpointTimer);
  wish.set_generation(machine_.wide().committed + 1);
  if (machine_.armed(wish.timer(), wish.generation()) &&
      idle_compaction_.should_say(wish.generation())) {
    say_expired(wish);
  }
}

void ComposedServer::on(ServerId from, const wire::StateRequest& in) {
  if (in.wide()) others_lagged_ = execution_.executed();
  snapshots_.on(from, in);
}

void ComposedServer::on(ServerId from, const wire::StateAnswer& in) {
  apply(snapshots_.on(from, in));
}

void ComposedServer::apply(state::Snapshots::Outcome outcome) {
  if (outcome.wide) return on_wide_outcome(std::move(outcome));
  if (outcome.gone > 0) step_core(agreement::SnapshotGone{outcome.gone});
  if (!outcome.snapshot) return;
  const auto next = std::move(outcome.snapshot->next);
  install(std::move(*outcome.snapshot));
  // What came meanwhile is newer than anything that the others still show as batches.
  if (next && next->sequence() > machine_.executed()) snapshots_.fetch(*next, self_.server);
}

void ComposedServer::install(state::StateFetch::Snapshot snapshot) {
  const Sequence sequence = snapshot.certificate.sequence();
  if (sequence <= machine_.executed()) return snapshots_.forget_fetched();
  probe<"server installs a snapshot of its site">();
  PageChanges own;  // executed since the last checkpoint
  machine_.collect(own);
  snapshots_.pages().apply(own, 0);
  execution_.flush();
  const state::Pages before = snapshots_.replace(std::move(snapshot.pages));
  // Certified by a quorum of the site: that it does not load is our own mistake.
  STEWARD_CHECK(machine_.load(snapshots_.pages().range(0, state::kExecutionPage)));
  STEWARD_CHECK(execution_.load(&before));
  STEWARD_CHECK(machine_.executed() == sequence);
  const auto digest = crypto::Digest::from(snapshot.certificate.digest());
  STEWARD_CHECK(digest.has_value());
  snapshots_.installed(sequence, *digest);
  for (const auto& [timer, generation] : lm_timers_) {
    out_.timers.push_back({step::timer_id(step::TimerClass::kLogicalMachine, timer), std::nullopt});
  }
  lm_timers_.clear();
  expiries_.clear();
  queue_.forget_drawn();
  tell_installed(snapshot.certificate);
  resume_from_state();
  resume_stalled();
}

// What follows from the logical machine's state as a whole, rebuilt or fetched, and not from the
// events that led to it.
void ComposedServer::resume_from_state() {
  follow_refresh();
  for (const site::LmTimerArm& arm : machine_.armed_timers()) arm_lm_timer(arm);
  for (const auto& [batch, signing] : machine_.unacknowledged_batches()) start_signing(signing);
  for (const auto& [site, link] : machine_.links()) {
    queue_.forget_site_data(site, link.next_in(), link.last_ack_number());
    pump(site);
  }
}

}  // namespace steward::replica
