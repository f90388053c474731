#include "protocol/site/wanted_state.h"

#include "common/check.h"
#include "common/probe.h"
#include "protocol/site/counters.h"
#include "protocol/site/site_vote.h"

namespace steward::site {

void WantedState::want(const agreement::FetchSnapshot& fetch, LmOutputs& out) {
  if (target_) return;
  rejections_.increment(counters::kStateWanted);
  target_ = Target{fetch.certificate, static_cast<SiteId>(fetch.from)};
  timers_.arm(timer_of(SiteVote::kStateHeld), Duration(0), out);
  timers_.arm(timer_of(SiteVote::kStateGone), Duration(0), out);
}

void WantedState::want_initial_state(LmOutputs& out) {
  lacks_state_ = true;
  wire::StableCheckpoint certificate;
  certificate.set_digest(application_.initial_state().value().str());
  want({self_, certificate}, out);
}

// The other sites discard the initial state once they have a stable checkpoint.
void WantedState::on_message(const agreement::Message& message, LmOutputs& out) {
  const wire::StableCheckpoint& shown = message.body.stable_checkpoint();
  const bool is_checkpoint = shown.sequence() > 0 && crypto::Digest::from(shown.digest()) &&
                             shown.sequence() % checkpoint_interval_ == 0;
  if (!is_checkpoint || target_.value().certificate.sequence() > 0) return;
  probe<"site misses the initial state of its epoch">();
  forget(out);
  want({message.from, shown}, out);
}

void WantedState::forget(LmOutputs& out) {
  target_.reset();
  timers_.disarm(timer_of(SiteVote::kStateHeld), out);
  timers_.disarm(timer_of(SiteVote::kStateGone), out);
}

void WantedState::collect(wire::MachinePage& page) const {
  page.set_lacks_state(lacks_state_);
  if (!target_) return;
  page.set_wanted_state(target_->certificate.SerializeAsString());
  page.set_wanted_from(target_->from);
}

bool WantedState::load(const wire::MachinePage& page) {
  lacks_state_ = page.lacks_state();
  target_.reset();
  if (page.wanted_state().empty()) return true;
  target_ = Target{{}, page.wanted_from()};
  return target_->certificate.ParseFromString(page.wanted_state());
}

void WantedState::check_invariants() const {
  STEWARD_CHECK(timers_.is_armed(timer_of(SiteVote::kStateHeld)) == target_.has_value());
}

}  // namespace steward::site
