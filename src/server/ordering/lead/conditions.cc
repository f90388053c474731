#include "server/ordering/lead/conditions.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "common/probe.h"

namespace steward::ordering {
namespace {

// The servers of a Byzantine site could otherwise leave in turns, and have the messages of a link
// sent again without a pause.
constexpr Duration kBetweenDepartures = 10s;
constexpr Duration kSiteStopsWithin = 5s;

}  // namespace

void Conditions::on_condition(ServerId from, const wire::Condition& condition) {
  Heard& heard = heard_[from];
  const bool was_leaving = heard.condition.is_leaving();
  heard.condition = condition;
  if (condition.is_leaving() == was_leaving) return;
  if (condition.is_leaving()) {
    if (!may_leave(from)) return heard.condition.clear_is_leaving();
    heard.left_at = box_.now();
  }
  choose_leaving(from.site);
}

void Conditions::on_loss(ServerId server, Loss cause, bool holds) {
  const bool votes =
      server.site < epoch_.cluster.sites.size() && server.server < epoch_.servers_of(server.site);
  if (!votes) return;
  Heard& heard = heard_[server];
  if (holds && heard.losses.empty() && !heard.condition.is_leaving()) {
    if (!may_leave(server)) return;
    probe<"lost connection counts as a departure">();
    heard.left_at = box_.now();
  }
  if (holds) {
    heard.losses.insert(cause);
  } else {
    heard.losses.erase(cause);
  }
  choose_leaving(server.site);
}

bool Conditions::may_leave(ServerId server) const {
  const bool is_distrusted = server.site != epoch_.self.site && epoch_.cluster.quorums().byzantine;
  const std::optional<Duration>& left_at = heard_.at(server).left_at;
  return !is_distrusted || !left_at || box_.now() - *left_at >= kBetweenDepartures;
}

// The latest departures count, because the servers that left earlier may have returned unnoticed.
void Conditions::choose_leaving(SiteId site) {
  std::vector<std::pair<Duration, ServerId>> departures;
  std::vector<Duration> announced;  // A server that is cut off loses all others.
  for (const auto& [server, heard] : heard_) {
    if (server.site != site) continue;
    leaving_.erase(server);
    if (!heard.left_at) continue;
    if (heard.condition.is_leaving()) announced.push_back(*heard.left_at);
    if (heard.condition.is_leaving() || !heard.losses.empty()) {
      departures.emplace_back(*heard.left_at, server);
    }
  }
  std::ranges::sort(announced, std::greater());
  std::ranges::sort(departures, std::greater());
  const Quorums quorums = epoch_.cluster.sites[site].quorums();
  const std::size_t spare = quorums.peers - quorums.quorum();
  const std::size_t too_many = spare + quorums.one_correct();
  stopping_since_.erase(site);
  if (announced.size() >= too_many) stopping_since_[site] = announced[too_many - 1];
  departures.resize(std::min(departures.size(), spare));
  for (const auto& [time, server] : departures) leaving_.insert(server);
  has_changed_ = true;
}

bool Conditions::is_stopping(SiteId site) const {
  const auto since = stopping_since_.find(site);
  return since != stopping_since_.end() && box_.now() - since->second < kSiteStopsWithin;
}

const wire::Condition& Conditions::of(ServerId server) const {
  const auto found = heard_.find(server);
  return found == heard_.end() ? wire::Condition::default_instance() : found->second.condition;
}

std::uint32_t Conditions::count(SiteId site,
                                const std::function<bool(const wire::Condition&)>& holds) const {
  return static_cast<std::uint32_t>(
      std::count_if(heard_.lower_bound({site, 0}), heard_.lower_bound({site + 1, 0}),
                    [&holds](const auto& entry) { return holds(entry.second.condition); }));
}

}  // namespace steward::ordering
