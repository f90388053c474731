#include "client/site_choice.h"

#include "common/probe.h"
#include "protocol/epochs/chain.h"

namespace steward::client {
namespace {

// A scout has so long to connect and to get its barrier ordered, and also these crossings.
constexpr Duration kTimeOfScout = 5s;
constexpr int kCrossingsOfScout = 16;
// At the end of an outage of all sites, the present one may answer just after the scout's.
constexpr Duration kTimeAfterSuccess = 2 * SiteChoice::kTick;

}  // namespace

// A gateway whose site has been removed is at home wherever it is.
bool SiteChoice::is_away(const Place& place) const {
  return place.config.sites.at(place.site).name != home_ && epochs::find_site(place.config, home_);
}

// With cross-site answers in the cluster file, the client turns to other sites by itself.
std::optional<SiteChoice::Action> SiteChoice::on_tick(const Place& place) {
  const ClusterConfig& config = place.config;
  if (scout_) scout_->age += kTick;
  const bool has_choice = may_move_ && config.sites.size() > 1 && !config.cross_site_answers;
  if (!has_choice || !is_stalled(place)) {
    if (!is_away(place)) return recall_scout();
    if (scout_ && scout_->site == home_) return std::nullopt;
    return send_scout(home_);
  }
  if (scout_ && scout_->succeeded_at) {
    if (scout_->age - *scout_->succeeded_at < kTimeAfterSuccess) return std::nullopt;
    return follow_scout();
  }
  const Duration longest = kTimeOfScout + kCrossingsOfScout * longest_latency(config);
  if (scout_ && scout_->age < longest) return std::nullopt;
  const std::size_t step = 1 + turn_++ % (config.sites.size() - 1);
  return send_scout(config.sites[(place.site + step) % config.sites.size()].name);
}

std::optional<SiteChoice::Action> SiteChoice::on_scouted(bool has_ordered) {
  if (!scout_ || !has_ordered) return recall_scout();
  scout_->succeeded_at = scout_->age;
  if (scout_->site != home_) return std::nullopt;
  return follow_scout();
}

std::optional<SiteChoice::Action> SiteChoice::recall_scout() {
  if (!std::exchange(scout_, std::nullopt)) return std::nullopt;
  return Action{};
}

SiteChoice::Action SiteChoice::send_scout(const std::string& site) {
  scout_ = Scout{site};
  return {Action::Kind::kSendScout, site, site != home_};
}

SiteChoice::Action SiteChoice::follow_scout() {
  const std::string site = std::exchange(scout_, std::nullopt).value().site;
  site == home_ ? probe<"gateway returns to its site">() : probe<"gateway moves to another site">();
  return {Action::Kind::kMove, site, site != home_};
}

}  // namespace steward::client
