#include "client/servers.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace steward::client {
namespace {

// A failure is taken to cost the default of T0.
constexpr Duration kLossByFailure = 2s;

EntryPace pace_of(const SiteTrust& site) {
  const std::uint32_t entries = site.trusted_nodes > 0 ? site.trusted_nodes : site.servers;
  return {site.servers + site.trusted_nodes, entries / 2};
}

}  // namespace

Servers::Servers(Trust trust)
    : trust_(std::move(trust)), servers_(trust_.servers()), pace_(pace_of(trust_.sites().front())) {
  for (ServerIndex server = 0; server < servers_.size(); ++server) {
    if (trust_.takes_updates(server)) ++entries_;
  }
}

// A client of several sites returns to its own through forgive_own_site().
void Servers::set_time(Duration time) {
  time_ = time;
  if (trust_.sites().size() > 1) return;
  std::erase_if(avoided_,
                [this](ServerIndex one) { return !servers_[one].after_failure.lasts(time_); });
}

bool Servers::connect(ServerIndex server) {
  if (trust_.answers(server)) answering_.insert(server);
  return connected_.insert(server).second;
}

bool Servers::disconnect(ServerIndex server) {
  if (connected_.erase(server) == 0) return false;
  answering_.erase(server);
  return true;
}

// Where many fail it is not their fault, and a liar must not be the only one that is left.
void Servers::failed(ServerIndex server) {
  await(server);
  Avoidance& avoidance = servers_[server].after_failure;
  if (!avoidance.lasts(time_)) avoidance.add(kLossByFailure, time_);
  std::erase(avoided_, server);
  avoided_.push_back(server);
  if (avoided_.size() > entries_ / 2) avoided_.erase(avoided_.begin());
}

void Servers::forgive_own_site() {
  std::erase_if(avoided_, [this](ServerIndex one) { return trust_.site_of(one) == 0; });
}

std::optional<ServerIndex> Servers::best(std::uint64_t turn) const {
  const ServerList equals = all_best(turn);
  return equals.empty() ? std::nullopt : std::optional(usual(turn, equals));
}

std::optional<ServerIndex> Servers::begin_update(std::uint64_t update, std::uint64_t turn,
                                                 std::size_t bytes) {
  const ServerList equals = all_best(turn);
  if (equals.empty()) return std::nullopt;
  return pace_.begin(update, bytes, usual(turn, equals), equals, time_);
}

// The turns of a server that is left out are spread over the others.
ServerIndex Servers::usual(std::uint64_t turn, const ServerList& equals) const {
  if (equals.front() == turn % servers_.size()) return equals.front();
  return equals[turn / trust_.sites().front().servers % equals.size()];
}

ServerList Servers::all_best(std::uint64_t turn) const {
  // A whole site is suspect if more of its servers have failed than may be Byzantine.
  std::vector<std::uint32_t> failed(trust_.sites().size());
  for (const ServerIndex one : avoided_) ++failed[trust_.site_of(one)];
  // In this order, or who passes nothing on would get updates by being the first to answer.
  const auto rank = [&](ServerIndex one) {
    const std::size_t site = trust_.site_of(one);
    const bool is_suspect = failed[site] >= trust_.sites()[site].thresholds.one_correct;
    return std::tuple(std::ranges::count(avoided_, one), is_suspect, site != 0, is_slow(one, time_),
                      servers_[one].silent);
  };
  ServerList found;
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    const auto one = static_cast<ServerIndex>((turn + i) % servers_.size());
    if (!connected_.contains(one) || !trust_.takes_updates(one)) continue;
    if (!found.empty() && rank(one) < rank(found.front())) found.clear();
    if (found.empty() || rank(one) == rank(found.front())) found.push_back(one);
  }
  return found;
}

std::vector<ServerIndex> Servers::next_readers() {
  constexpr std::uint64_t kReadsAfterFailure = 32;
  constexpr std::uint64_t kReadsInPeriod = 256;
  const auto is_there = [this](ServerIndex one) { return connected_.contains(one); };
  const bool to_all = ++reads_ < kReadsAfterFailure || reads_ % kReadsInPeriod == 0;
  return !to_all && std::ranges::all_of(readers_, is_there) ? readers_ : std::vector<ServerIndex>();
}

}  // namespace steward::client
