#include "sim/gateways/gateway_mover.h"

#include <utility>

namespace steward::sim {

GatewayMover::GatewayMover(GatewayProcess& gateway, SiteClients& scout, Duration patience)
    : gateway_(gateway),
      own_(gateway.clients()),
      scout_(scout),
      home_(own_.config().sites.at(own_.watch().site()).name),
      patience_(patience) {
  tick();
}

client::SiteChoice GatewayMover::new_choice() const { return {home_, true, patience_}; }

// A gateway that restarts begins at its own site.
void GatewayMover::tick() {
  gateway_.env().events.after(client::SiteChoice::kTick, [this] { tick(); });
  if (std::exchange(incarnation_, gateway_.incarnation()) != gateway_.incarnation()) {
    ++actions_;
    choice_ = new_choice();
    own_.move_to({own_.watch().chain(), home_});
  }
  if (!gateway_.is_running() || gateway_.is_frozen()) return;
  own_.watch_progress();
  perform(choice_.on_tick({own_.config(), own_.watch().site(), own_.client().unconfirmed_for()}));
}

void GatewayMover::perform(const std::optional<client::SiteChoice::Action>& action) {
  using Kind = client::SiteChoice::Action::Kind;
  if (!action) return;
  const std::uint64_t number = ++actions_;
  if (action->kind == Kind::kRecallScout) return;
  const bool moves = action->kind == Kind::kMove;
  gateway_.tell((moves ? "moves to site " : "sends a scout to site ") + action->site);
  (moves ? own_ : scout_)
      .move_to({own_.watch().chain(), action->site, action->needs_several_sites});
  if (moves) return;
  scout_.order_barrier(connect::kRequestDeadline, [this, number](const client::Completion& end) {
    // The client is still within its step.
    gateway_.env().events.after(0ms, [this, number, has_ordered = end.result.ok()] {
      if (number == actions_) perform(choice_.on_scouted(has_ordered));
    });
  });
}

}  // namespace steward::sim
