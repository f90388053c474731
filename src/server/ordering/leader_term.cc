#include "server/ordering/leader_term.h"

#include <utility>

#include "common/probe.h"

namespace steward::ordering {
namespace {

// Where no server may be Byzantine, turns would only cost time.
Duration term_length(const ClusterConfig& config, const SiteConfig& site) {
  const bool may_be_byzantine = site.protocol == LocalProtocol::kPbft && site.faults > 0;
  return may_be_byzantine ? config.timeouts.leader_term : Duration(0);
}

}  // namespace

LeaderTerm::LeaderTerm(const ClusterConfig& config, step::Outbox& box)
    : length_(term_length(config, config.sites.at(box.self().site))), box_(box) {}

void LeaderTerm::follow(View view, Sequence ordered) {
  if (!is_enabled()) return;
  const bool has_progressed = std::exchange(ordered_, ordered) < ordered;
  if (std::exchange(view_, view) != view) {
    has_expired_ = is_busy_ = false;
    start_timer();
  } else if (has_progressed) {
    has_ordered_ = true;
    if (!std::exchange(is_busy_, true) && has_expired_) start_timer();
  }
}

void LeaderTerm::on_timer() {
  probe<"a leader's term expires">();
  has_expired_ = true;
  is_busy_ = has_ordered_;
  if (is_busy_) start_timer();
}

void LeaderTerm::start_timer() {
  has_ordered_ = false;
  box_.set_timer(step::timer_id(step::TimerClass::kTerm), length_);
}

}  // namespace steward::ordering
