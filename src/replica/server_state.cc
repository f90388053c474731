// How a server helps its site to take the state of others, where the site was away for too long
// (docs/protocols/site-state-transfer.md): it fetches the state that the site's machine wants from
// servers of all sites, says that it holds it, and executes nothing beyond the place where it comes
// in before it does.

#include "replica/composed_server.h"
#include "site/machine_timers.h"

namespace steward::replica {

// After each step.
void ComposedServer::follow_wanted_state() {
  const auto& wanted = machine_.wanted_state();
  const Sequence n = wanted ? wanted->certificate.sequence() : 0;
  if (n != std::exchange(followed_state_, n)) {
    snapshots_.stop_wide();
    if (n == 0) execution_.forget_held();
    if (n > 0 && !execution_.holds(n)) fetch_wanted_state();
  }
  if (n == 0 || !execution_.holds(n) || forks_.is_disputed()) return;
  const auto timer = lm_timers_.find(site::kStateTimer);
  if (timer == lm_timers_.end() || timer->second == state_said_) return;
  state_said_ = timer->second;
  out_.sync = true;
  on_lm_timer(site::kStateTimer);
}

// First from the site that showed its certificate, each server from another one there.
void ComposedServer::fetch_wanted_state() {
  const auto& [certificate, from] = *machine_.wanted_state();
  const auto servers = static_cast<ServerIndex>(config_.sites[from].servers.size());
  snapshots_.fetch_wide(certificate, {from, self_.server % servers});
}

void ComposedServer::on_wide_outcome(state::Snapshots::Outcome outcome) {
  if (outcome.gone > 0 && machine_.wanted_state()) {
    on_lm_timer(site::kStateGoneTimer);
    if (!stalled_.empty()) await_checkpoint();
    fetch_wanted_state();  // others of the site may have got it
  }
  if (!outcome.snapshot) return;
  const Sequence n = outcome.snapshot->certificate.sequence();
  snapshots_.keep_wide(n, outcome.snapshot->pages);
  execution_.hold(n, std::move(outcome.snapshot->pages));
  resume_stalled();
}

// --- where the state comes in, and is not here yet

bool ComposedServer::lacks_state(const wire::Batch& batch) const {
  return machine_.installs(batch) &&
         !execution_.holds(machine_.wanted_state()->certificate.sequence());
}

// The state has come, or a snapshot of the site that is beyond it.
void ComposedServer::resume_stalled() {
  while (!stalled_.empty()) {
    const agreement::Commit next = stalled_.front();
    const bool known = next.sequence <= machine_.executed();
    if (!known && lacks_state(*next.batch)) break;
    stalled_.pop_front();
    if (!known) execute(next);
  }
  report_checkpoints();
}

// Once the site has its next checkpoint, this server can take that instead.
void ComposedServer::await_checkpoint() {
  const Sequence interval = config_.ordering.checkpoint_interval;
  wire::Introduction out;
  out.mutable_awaited()->set_sequence((stalled_.front().sequence / interval + 1) * interval);
  send(others(), wire::KIND_INTRODUCTION, out);
}

// The state of the other sites has come in with this batch. The store gets all of it at once: after
// a restart nobody may have it any more.
void ComposedServer::store_installed(Sequence local) {
  PageChanges changes;
  machine_.collect(changes);
  snapshots_.pages().apply(changes, 0);
  execution_.flush();
  snapshots_.store_installed(local, snapshots_.pages().root());
  store_wide_state();
}

// Without records it may double what a checkpoint writes, so it is then stored only while another
// site is known to need it.
void ComposedServer::store_wide_state() {
  constexpr Sequence kIntervalsAfterwards = 8;
  const Sequence executed = execution_.executed();
  for (const auto& [site, link] : machine_.links()) {
    const bool away = link.failures() > 0 || link.silent() || machine_.memory().closed(site);
    if (away || replaying_) others_lagged_ = executed;
  }
  const Sequence interval = config_.ordering.wide_checkpoint_interval;
  const bool needed = machine_.memory().starts() > 0 &&
                      (execution_.rules().has(Feature::kRecords) ||
                       executed <= others_lagged_ + kIntervalsAfterwards * interval);
  snapshots_.store_wide(needed ? executed / interval * interval : 0);
}

}  // namespace steward::replica
