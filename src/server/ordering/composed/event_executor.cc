#include "server/ordering/composed/event_executor.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "server/step/unusable_snapshot.h"

namespace steward::ordering {

void forget_executed_site_data(SiteId site, const site::LogicalMachine& machine,
                               site::EventQueue& queue) {
  const site::blink::Link& link = machine.links().at(site);
  queue.forget_site_data(site, link.next_in(), link.last_ack_number());
}

void EventExecutor::replay() {
  replaying_ = true;
  follow(parts_.agreement.replay());
  report_checkpoints();
  replaying_ = false;
}

void EventExecutor::resume() {
  const auto newest = state_.checkpoints.newest();
  const Sequence interval = epoch_.cluster.ordering.checkpoint_interval;
  const Sequence stable = parts_.agreement.progress().stable;
  if (newest && newest->first % interval == 0 && newest->first > stable) {
    step(agreement::CheckpointTaken{newest->first, newest->second});
  }
  act_on_whole_state();
}

void EventExecutor::step(agreement::Event event) {
  follow(parts_.agreement.step(std::move(event)));
  report_checkpoints();
}

// The core hears of a checkpoint only when all the batches of its last step have been executed.
void EventExecutor::report_checkpoints() {
  while (!unreported_.empty()) {
    const agreement::CheckpointTaken taken = unreported_.front();
    unreported_.pop_front();
    follow(parts_.agreement.step(taken));
  }
}

void EventExecutor::follow(const SiteAgreement::Decisions& decisions) {
  for (const agreement::Commit& commit : decisions.commits) {
    const bool is_in_snapshot = commit.sequence <= parts_.machine.executed();
    if (!is_in_snapshot && parts_.catch_up.admit(commit)) execute(commit);
  }
  const auto& fetch = decisions.fetch;
  if (fetch && fetch->certificate.sequence() > parts_.machine.executed()) {
    state_.transfers.fetch(fetch->certificate, fetch->from);
  }
}

void EventExecutor::execute(const agreement::Commit& commit) {
  step::Output& out = box_.output();
  const Sequence local = commit.sequence;
  if (!replaying_) out.marks.push_back({step::Mark::Kind::kOrdered, local});
  parts_.flow.on_ordered(local, *commit.batch);
  const bool waits_for_state = parts_.machine.installs(*commit.batch);
  site::LmOutputs outputs;
  parts_.machine.execute(local, *commit.batch, outputs);
  STEWARD_CHECK(waits_for_state || !outputs.installed);
  out.ordered.push_back({local, commit.batch, outputs.taken});
  state_.checkpoints.keep_wide();
  for (const auto& [client, share_epoch] : outputs.renewals) {
    out.orders.push_back("order of " + to_hex(client) + " at event " + std::to_string(local) +
                         " of this site: renew the key shares of epoch " +
                         std::to_string(share_epoch));
  }
  if (waits_for_state) {
    // A replay of this batch would wait for the state again, even if the machine has not used it.
    // The store therefore gets the whole state at once, since no source may have it by then.
    state_.checkpoints.store_installed(local, changed_pages());
    store_wide();
  }
  forget_ordered(outputs);
  if (!replaying_) {
    act_on(outputs);
    outputs_.push_back(std::move(outputs));
  }
  if (local % epoch_.cluster.ordering.checkpoint_interval == 0) {
    unreported_.push_back({local, state_.checkpoints.take(local, changed_pages(), replaying_)});
    store_wide();
  }
}

void EventExecutor::execute_stalled() {
  while (const auto commit = parts_.catch_up.take_ready()) execute(*commit);
  report_checkpoints();
}

void EventExecutor::forget_ordered(const site::LmOutputs& outputs) {
  site::EventQueue& queue = parts_.queue;
  for (const site::UpdateKey& key : outputs.updates) queue.forget_update(key);
  for (const site::UpdateKey& key : outputs.repeated) queue.drop_update(key);
  for (const auto& [timer, generation] : outputs.timeouts) queue.forget_timeout(timer, generation);
  for (const SiteId site : outputs.heard_from) {
    forget_executed_site_data(site, parts_.machine, queue);
  }
  for (const site::RenewalSlot& slot : outputs.filled) queue.forget_renewal(slot);
  for (const SiteId site : outputs.not_taken) {
    queue.rewind(site, parts_.machine.links().at(site).next_in());
  }
}

// A renewal comes before signing, because the batch's outputs are signed with the new shares.
void EventExecutor::act_on(const site::LmOutputs& outputs) {
  if (outputs.started.contains({epoch_.self.server, epoch_.nonce})) {
    parts_.recovery.on_own_start_executed();
  }
  if (outputs.renews || !outputs.timeouts.empty()) parts_.renewal.follow_machine();
  for (const site::LmTimerArm& arm : outputs.timers) parts_.votes.arm(arm);
  if (outputs.signing) parts_.sender.sign(*outputs.signing);
  for (const SiteId site : outputs.changed_links) parts_.sender.flush(site);
  parts_.sender.release_signatures();
}

// --- snapshots

PageChanges EventExecutor::changed_pages() {
  PageChanges changes;
  parts_.machine.collect(changes);
  return changes;
}

void EventExecutor::store_wide() {
  const site::LogicalMachine& machine = parts_.machine;
  const bool one_is_away = std::ranges::any_of(machine.links(), [&](const auto& entry) {
    const auto& [site, link] = entry;
    return link.failures() > 0 || link.silent() || machine.memory().closed(site);
  });
  state_.checkpoints.store_wide(one_is_away || replaying_);
}

void EventExecutor::on_fetched(const step::Fetched& fetched) {
  if (fetched.wide) {
    parts_.catch_up.on_fetched(fetched);
    if (fetched.certificate) execute_stalled();
    if (parts_.catch_up.is_stalled()) fetch_vouched_checkpoint();
    return;
  }
  if (fetched.gone > 0) step(agreement::SnapshotGone{fetched.gone});
  if (!fetched.certificate) return;
  install(*fetched.certificate);
  // The peers no longer hold the batches up to a newer certificate.
  if (fetched.next && fetched.next->sequence() > parts_.machine.executed()) {
    state_.transfers.fetch(*fetched.next, epoch_.self.server);
  }
}

// The site's next checkpoint may need this server's vote, so it cannot wait until that is stable.
// The core takes only checkpoints in its window.
void EventExecutor::fetch_vouched_checkpoint() {
  const Sequence interval = epoch_.cluster.ordering.checkpoint_interval;
  const auto checkpoint = parts_.agreement.checkpoint_votes().vouched_for(
      parts_.machine.executed(), parts_.agreement.progress().stable + 2 * interval);
  if (!checkpoint) return;
  state_.transfers.fetch(*checkpoint, epoch_.self.server);
}

void EventExecutor::install(const wire::StableCheckpoint& certificate) {
  if (certificate.sequence() <= parts_.machine.executed()) return state_.transfers.discard();
  probe<"server installs a snapshot of its site">();
  step::require_loaded(parts_.machine.load(state_.transfers.install(changed_pages())));
  STEWARD_CHECK(parts_.machine.executed() == certificate.sequence());
  parts_.votes.disarm_all();
  parts_.queue.forget_drawn();
  report_installed(certificate);
  act_on_whole_state();
  execute_stalled();
}

// The core may commit later batches at once, so the signer needs its keys first.
void EventExecutor::report_installed(const wire::StableCheckpoint& certificate) {
  parts_.renewal.follow_machine();
  store_wide();
  if (epoch_.site().protocol == LocalProtocol::kPbft && certificate.proofs().empty()) {
    // The server votes for it as if it had executed the batches.
    probe<"server installs a checkpoint without a certificate">();
    const crypto::Digest digest = crypto::Digest::from(certificate.digest()).value();
    return step(agreement::CheckpointTaken{certificate.sequence(), digest});
  }
  step(agreement::SnapshotInstalled{certificate});
}

// Takes the place of `act_on` for a machine that was replayed or fetched.
void EventExecutor::act_on_whole_state() {
  const site::LogicalMachine& machine = parts_.machine;
  parts_.renewal.follow_machine();
  for (const site::LmTimerArm& arm : machine.armed_timers()) parts_.votes.arm(arm);
  for (const auto& [number, batch] : machine.unacknowledged_batches()) parts_.sender.sign(batch);
  for (const auto& [site, link] : machine.links()) {
    forget_executed_site_data(site, machine, parts_.queue);
    parts_.sender.flush(site);
  }
}

void EventExecutor::check_invariants() const {
  const agreement::Progress now = parts_.agreement.progress();
  STEWARD_CHECK(unreported_.empty());
  STEWARD_CHECK(parts_.machine.executed() >= now.stable);
  STEWARD_CHECK(parts_.machine.executed() <= now.committed || state_.transfers.is_fetching());
}

}  // namespace steward::ordering
