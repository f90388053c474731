#include "client/connect/site_mover.h"

#include <utility>

#include "common/log.h"

namespace steward::connect {

SiteMover::SiteMover(boost::asio::io_context& context, ClusterBackend& backend, std::string home,
                     bool may_move)
    : context_(context), backend_(backend), choice_(std::move(home), may_move), timer_(context) {
  tick();
}

client::SiteChoice::Place SiteMover::place() const {
  const ClusterBackendOptions& own = backend_.options();
  return {own.chain.value().current().config, own.site, backend_.unconfirmed_for()};
}

void SiteMover::tick() {
  timer_.expires_after(client::SiteChoice::kTick);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) tick();
  });
  backend_.watch_progress();
  // The backend reports these two causes itself, and no other site would help.
  if (!backend_.key_status() || (backend_.awaits_founding() && !is_away())) {
    return perform(choice_.recall_scout());
  }
  log_stall();
  perform(choice_.on_tick(place()));
}

void SiteMover::log_stall() {
  if (std::exchange(was_stalled_, is_stalled()) == is_stalled()) return;
  if (!is_stalled())
    return log::info("site {} orders this gateway's updates", backend_.site_name());
  log::warning(
      "site {} has ordered nothing for this gateway for {} s, so writes and linearizable reads "
      "wait; see `steward status`",
      backend_.site_name(), backend_.unconfirmed_for() / 1s);
}

void SiteMover::perform(const std::optional<Action>& action) {
  if (!action) return;
  scout_.reset();
  ++actions_;
  if (action->kind == Action::Kind::kSendScout) send_scout(*action);
  if (action->kind == Action::Kind::kMove) move(*action);
}

void SiteMover::send_scout(const Action& action) {
  const ClusterBackendOptions& own = backend_.options();
  const ClusterConfig& config = place().config;
  auto scout =
      ClusterBackend::open(context_, {.config = config,
                                      .site = epochs::find_site(config, action.site).value(),
                                      .directory = own.directory,
                                      .signer = own.signer,
                                      .seed = own.seed,
                                      .chain = own.chain,
                                      .needs_several_sites = action.needs_several_sites,
                                      .logs_connections = false});
  if (!scout) {
    log::error("cannot try site {}: {}", action.site, scout.error().message);
    return perform(choice_.recall_scout());
  }
  scout_ = std::move(*scout);
  scout_->order_barrier(
      [this, number = actions_, site = action.site](const Result<Answer>& answer) {
        if (number != actions_) return;
        // A scout whose site has been removed has turned to another.
        perform(choice_.on_scouted(answer && backend_.key_status() && scout_->site_name() == site));
      });
}

void SiteMover::move(const Action& action) {
  if (action.needs_several_sites) {
    log::warning("moving from site {} to site {}, which orders updates", backend_.site_name(),
                 action.site);
  } else {
    log::info("returning to site {}, which orders updates again", action.site);
  }
  backend_.move_to(action.site, action.needs_several_sites);
}

}  // namespace steward::connect
