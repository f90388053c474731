#include "cli/client/witnesses.h"

#include <algorithm>
#include <vector>

namespace steward::cli {
namespace {

// The highest number that so many of them have reached; where they are fewer, the lowest.
std::uint64_t reached_by(std::vector<std::uint64_t> numbers, std::uint32_t so_many) {
  if (numbers.empty()) return 0;
  std::sort(numbers.rbegin(), numbers.rend());
  return numbers[std::min<std::size_t>(so_many, numbers.size()) - 1];
}

bool is_executor(const ClusterConfig& config, ServerId id) {
  return config.sites[id.site].is_executor(id.server);
}

}  // namespace

Statuses without_executors(const ClusterConfig& config, Statuses statuses) {
  std::erase_if(statuses, [&config](const auto& one) { return is_executor(config, one.first); });
  return statuses;
}

bool ignores(const wire::StatusReply& status, ServerIndex peer) {
  return std::ranges::any_of(status.evidence(), [peer](const wire::Evidence& evidence) {
    return evidence.ignored() && !evidence.has_site() && evidence.server() == peer;
  });
}

std::set<ServerId> ignored_servers(const ClusterConfig& config, const Statuses& statuses) {
  std::map<ServerId, std::uint32_t> ignored_by;
  std::set<ServerId> ignored;
  for (const auto& [id, status] : statuses) {
    if (is_executor(config, id)) continue;
    const Quorums site = config.sites[id.site].quorums();
    for (ServerIndex peer = 0; peer < site.peers; ++peer) {
      if (peer == id.server || !ignores(status, peer)) continue;
      if (++ignored_by[{id.site, peer}] == site.one_correct()) ignored.insert({id.site, peer});
    }
  }
  return ignored;
}

std::map<ServerId, Duration> missing_voters(const ClusterConfig& config, const Statuses& statuses) {
  constexpr std::uint64_t kLongestUs = 1ULL << 60;
  std::map<ServerId, std::vector<std::uint64_t>> claims;
  for (const auto& [id, status] : statuses) {
    if (is_executor(config, id)) continue;
    std::set<ServerIndex> named{id.server};
    for (const wire::PeerStatus& peer : status.peers()) {
      if (peer.site() != id.site || peer.votes_missing_us() == 0) continue;
      if (!named.insert(peer.server()).second) continue;
      claims[{id.site, peer.server()}].push_back(std::min(peer.votes_missing_us(), kLongestUs));
    }
  }
  std::map<ServerId, Duration> missing;
  for (const auto& [id, status] : statuses) {
    const std::uint32_t witnesses = config.sites[id.site].quorums().one_correct();
    const bool is_excused = status.is_passed_over() && !is_executor(config, id);
    if (claims[id].size() < witnesses || is_excused || !status.silent().empty()) continue;
    missing.emplace(id, Duration(reached_by(claims[id], witnesses)));
  }
  return missing;
}

Statuses without_missing_voters(const ClusterConfig& config, Statuses statuses) {
  for (const auto& [id, time] : missing_voters(config, statuses)) statuses.erase(id);
  return statuses;
}

Statuses without_trusted_nodes(const ClusterConfig& config, Statuses statuses) {
  std::erase_if(statuses, [&config](const auto& one) {
    return config.sites[one.first.site].is_trusted_node(one.first.server);
  });
  return statuses;
}

bool include_correct(const ClusterConfig& config, const std::set<ServerId>& servers) {
  std::map<std::pair<SiteId, bool>, std::uint32_t> count;
  std::set<SiteId> sites;
  for (const ServerId id : servers) {
    const SiteConfig& site = config.sites[id.site];
    const Quorums peers = is_executor(config, id) ? site.holders() : site.quorums();
    if (++count[{id.site, is_executor(config, id)}] >= peers.one_correct()) sites.insert(id.site);
  }
  return sites.size() >= config.quorums().one_correct();
}

std::uint64_t reached(const ClusterConfig& config, const Statuses& statuses, SiteId site,
                      const Number& number) {
  std::vector<std::uint64_t> numbers;
  std::vector<std::uint64_t> of_executors;
  for (const auto& [id, status] : statuses) {
    if (id.site == site)
      (is_executor(config, id) ? of_executors : numbers).push_back(number(status));
  }
  return std::max(reached_by(std::move(numbers), config.sites[site].quorums().one_correct()),
                  reached_by(std::move(of_executors), config.sites[site].holders().one_correct()));
}

std::uint64_t reached(const ClusterConfig& config, const Statuses& statuses, const Number& number) {
  std::vector<std::uint64_t> numbers;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    const bool any = std::any_of(statuses.begin(), statuses.end(),
                                 [site](const auto& one) { return one.first.site == site; });
    if (any) numbers.push_back(reached(config, statuses, site, number));
  }
  return reached_by(std::move(numbers), config.quorums().one_correct());
}

wire::SiteSilence site_silence(const ClusterConfig& config, const Statuses& statuses, SiteId site) {
  std::uint32_t silent = 0;
  std::uint32_t contradicted = 0;
  for (const auto& [id, status] : statuses) {
    if (id.site != site || is_executor(config, id)) continue;
    if (status.site_silence() != wire::SITE_VOTES) ++silent;
    if (status.site_silence() == wire::SITE_LEARNS) ++contradicted;
  }
  // Under the Steward protocol, other sites also contradict a server that only lags.
  const Quorums servers = config.sites[site].quorums();
  const bool may_lag = config.wide == WideProtocol::kSteward;
  if (contradicted >= (may_lag ? servers.quorum() : servers.one_correct()))
    return wire::SITE_LEARNS;
  if (silent >= servers.one_correct()) return wire::SITE_ASKS;
  return wire::SITE_VOTES;
}

}  // namespace steward::cli
