#include "client/connect/site_mover.h"

#include <utility>

#include "common/log.h"

namespace steward::connect {
namespace {

constexpr Duration kTick = 1s;
// A scout has so long to connect and to get its barrier ordered, and also these crossings.
constexpr Duration kTimeOfScout = 5s;
constexpr int kCrossingsOfScout = 16;
// At the end of an outage of all sites, the present one may answer just after the scout's.
constexpr Duration kTimeAfterSuccess = 2 * kTick;

}  // namespace

SiteMover::SiteMover(boost::asio::io_context& context, ClusterBackend& backend, std::string home,
                     bool may_move)
    : context_(context),
      backend_(backend),
      home_(std::move(home)),
      may_move_(may_move),
      timer_(context) {
  tick();
}

// A gateway whose site has been removed is at home wherever it is.
bool SiteMover::is_away() const {
  return backend_.site_name() != home_ && epochs::find_site(backend_.options().config, home_);
}

void SiteMover::tick() {
  timer_.expires_after(kTick);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) tick();
  });
  backend_.watch_progress();
  // The backend reports these two causes itself, and no other site would help.
  if (!backend_.key_status() || (backend_.awaits_founding() && !is_away())) return scout_.reset();
  log_stall();
  scout_age_ += kTick;
  choose_scout();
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

// With cross-site answers in the cluster file, the client turns to other sites by itself.
void SiteMover::choose_scout() {
  const ClusterConfig& config = backend_.options().chain->current().config;
  const bool has_choice = may_move_ && config.sites.size() > 1 && !config.cross_site_answers;
  const bool looks_elsewhere = has_choice && is_stalled();
  if (!looks_elsewhere) {
    if (!is_away()) return scout_.reset();
    if (scout_ && scout_->site_name() == home_) return;
    return send_scout(epochs::find_site(config, home_).value_or(0));
  }
  if (scout_ && succeeded_at_) {
    if (scout_age_ - *succeeded_at_ >= kTimeAfterSuccess) follow_scout();
    return;
  }
  if (scout_ && scout_age_ < kTimeOfScout + kCrossingsOfScout * longest_latency(config)) return;
  const std::size_t step = 1 + turn_++ % (config.sites.size() - 1);
  send_scout(static_cast<SiteId>((backend_.options().site + step) % config.sites.size()));
}

// The gateway's users have chosen to trust its own site, but no other that may be Byzantine.
void SiteMover::send_scout(SiteId site) {
  const ClusterBackendOptions& own = backend_.options();
  const ClusterConfig& config = own.chain->current().config;
  const std::string name = config.sites[site].name;
  auto scout = ClusterBackend::open(context_, {.config = config,
                                               .site = site,
                                               .directory = own.directory,
                                               .signer = own.signer,
                                               .seed = own.seed,
                                               .chain = own.chain,
                                               .needs_several_sites = name != home_,
                                               .logs_connections = false});
  if (!scout) return log::error("cannot try site {}: {}", name, scout.error().message);
  scout_ = std::move(*scout);
  scout_age_ = 0s;
  succeeded_at_.reset();
  scout_->order_barrier([this, number = ++scouts_](const Result<Answer>& answer) {
    if (scout_ && number == scouts_) on_scouted(answer.ok());
  });
}

void SiteMover::on_scouted(bool has_ordered) {
  if (!has_ordered || !backend_.key_status()) return scout_.reset();
  succeeded_at_ = scout_age_;
  if (scout_->site_name() == home_) follow_scout();
}

void SiteMover::follow_scout() {
  const std::string site = std::exchange(scout_, nullptr)->site_name();
  if (site == home_) {
    log::info("returning to site {}, which orders updates again", site);
  } else {
    log::warning("moving from site {} to site {}, which orders updates", backend_.site_name(),
                 site);
  }
  backend_.move_to(site, site != home_);
}

}  // namespace steward::connect
