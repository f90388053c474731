// How a site that was away for longer than others keep batches for it takes their state
// (docs/protocols/storage.md#state-transfer-between-sites). What is decided here is which state,
// and at which place in the order of events it comes in; the servers fetch it beside that
// (ordering/composed/site_catch_up.h).

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "site/logical_machine.h"
#include "site/machine_timers.h"

namespace steward::site {

// A site's executors may be stuck behind batches that its trusted nodes have ordered.
bool LogicalMachine::has_reached(Sequence checkpoint) const {
  if (lacks_state_) return false;
  const agreement::Progress wide = wide_->progress();
  return checkpoint <= (has_executors() ? std::max(confirmed_, wide.stable) : wide.committed);
}

// One at a time, until it is installed, or nobody gives it, or batches have brought the site there.
void LogicalMachine::want_state(const agreement::FetchSnapshot& fetch, LmOutputs& out) {
  if (wanted_state_ || has_reached(fetch.certificate.sequence())) return;
  reject(counters::kStateWanted);
  wanted_state_ = WantedState{fetch.certificate, static_cast<SiteId>(fetch.from)};
  arm(kStateTimer, Duration(0), out);
  arm(kStateGoneTimer, Duration(0), out);
}

void LogicalMachine::want_initial_state(LmOutputs& out) {
  wire::StableCheckpoint certificate;
  certificate.set_digest(application_.initial_state().value().str());
  want_state({self_, certificate}, out);
}

// The others forget the initial state once they have a stable checkpoint.
void LogicalMachine::hear_without_state(const agreement::Message& message, LmOutputs& out) {
  const wire::StableCheckpoint& shown = message.body.stable_checkpoint();
  const bool is_checkpoint = shown.sequence() > 0 && crypto::Digest::from(shown.digest()) &&
                             shown.sequence() % config_.ordering.wide_checkpoint_interval == 0;
  if (!is_checkpoint || wanted_state_.value().certificate.sequence() > 0) return;
  probe<"site misses the initial state of its epoch">();
  forget_state(out);
  want_state({message.from, shown}, out);
}

// They answer with what this site has dropped, and with their stable checkpoints.
void LogicalMachine::ask_all_sites(LmOutputs& out) {
  for (const auto& [site, link] : links_) link_lost(site, out);
}

void LogicalMachine::forget_state(LmOutputs& out) {
  wanted_state_.reset();
  disarm(kStateTimer, out);
  disarm(kStateGoneTimer, out);
}

// A quorum of the servers holds the state, durably; or has found that nobody gives it.
void LogicalMachine::on_state_timer(LmTimerId timer, LmOutputs& out) {
  STEWARD_CHECK(wanted_state_.has_value());
  const wire::StableCheckpoint certificate = wanted_state_->certificate;
  forget_state(out);
  const Sequence n = certificate.sequence();
  if (has_reached(n)) return;
  if (timer == kStateGoneTimer) {
    reject(counters::kStateGone);
    if (!lacks_state_) return step_wide(agreement::SnapshotGone{n}, out);
    want_initial_state(out);
    return ask_all_sites(out);
  }
  if (!lacks_state_ && n <= wide_->progress().committed) {  // Only the executors need it.
    const auto digest = crypto::Digest::from(certificate.digest());
    if (digest) confirm(n, *digest, out);
    return;
  }
  probe<"site installs the state of other sites">();
  reject(counters::kStateInstalled);
  application_.install(n);
  pending_.forget_if([this](const UpdateKey& key) { return application_.settled(key); });
  out.installed = true;
  const bool is_first = std::exchange(lacks_state_, false);
  if (n > 0) step_wide(agreement::SnapshotInstalled{certificate}, out);
  if (is_first) ask_all_sites(out);
}

}  // namespace steward::site
