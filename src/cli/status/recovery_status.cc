#include "cli/status/recovery_status.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "cli/status/reach.h"
#include "cli/status/readmission_status.h"
#include "cli/status/server_lists.h"
#include "server/runtime/counters.h"
#include "server/runtime/waits.h"

namespace steward::cli {
namespace {

bool speak_for_site(const ClusterConfig& config, const std::set<ServerId>& servers) {
  return servers.size() >= config.sites[servers.begin()->site].quorums().one_correct();
}

std::map<SiteId, std::set<ServerId>> stopped_by_site(const Statuses& statuses) {
  std::map<SiteId, std::set<ServerId>> stopped;
  for (const auto& [id, status] : statuses) {
    if (status.fork().stopped()) stopped[id.site].insert(id);
  }
  return stopped;
}

bool has_waited_long(const ClusterConfig& config, const wire::StatusReply& status) {
  return duration_of(status, runtime::counters::kNotVotingMs) >=
         runtime::patience_with_waits(config);
}

bool has_quorum_of_intact_sites(const ClusterConfig& config, const Statuses& voters) {
  std::uint32_t intact = 0;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (can_confirm(config, voters, site) && !has_lost_state(config, voters, site)) ++intact;
  }
  return intact >= config.quorums().quorum();
}

std::string how_to_end_wait_for_site(const ClusterConfig& config, const Statuses& voters,
                                     std::set<ServerId> waiting, SiteId awaited) {
  if (can_confirm(config, voters, awaited)) {
    return "that site runs, so if the wait lasts, follow the other lines or check the network";
  }
  std::string advice = has_lost_state(config, voters, awaited)
                           ? "that site has lost state, so it cannot confirm others"
                           : "start or reconnect that site";
  std::erase_if(waiting, [&](ServerId id) {
    const wire::StatusReply& status = voters.at(id);
    return !has_waited_long(config, status) || !runtime::gone_helps_with_sites(config, status);
  });
  if (waiting.empty() || !speak_for_site(config, waiting) ||
      !has_quorum_of_intact_sites(config, voters)) {
    return advice;
  }
  return advice + "; " + runtime::advise_gone("--site " + config.sites[awaited].name);
}

std::string how_to_end_wait_for_server(const epochs::Epoch& epoch, const Statuses& voters,
                                       const std::set<ServerId>& waiting, ServerId awaited) {
  std::string advice = voters.contains(awaited) ? "it has lost state, so it cannot confirm others"
                                                : "start or reconnect it";
  const auto is_helped = [&](ServerId id) {
    return has_waited_long(epoch.config, voters.at(id)) &&
           runtime::gone_helps_with_servers(epoch.config.sites[id.site], voters.at(id));
  };
  if (std::ranges::none_of(waiting, is_helped)) return advice;
  return advice + "; " + runtime::advise_gone("--server " + epoch.member(awaited).name());
}

}  // namespace

bool can_confirm(const Statuses& voters, ServerId server) {
  const auto status = voters.find(server);
  return status != voters.end() && !runtime::is_unadmitted(status->second);
}

bool can_confirm(const ClusterConfig& config, const Statuses& voters, SiteId site) {
  const auto servers = std::ranges::count_if(voters, [site](const auto& entry) {
    return entry.first.site == site && !runtime::is_unadmitted(entry.second);
  });
  return servers >= config.sites[site].quorums().quorum();
}

Problems find_waiting(const epochs::Epoch& epoch, const Statuses& voters) {
  const ClusterConfig& config = epoch.config;
  std::map<std::pair<SiteId, SiteId>, std::set<ServerId>> for_site;
  std::map<ServerId, std::set<ServerId>> for_server;
  for (const auto& [id, status] : voters) {
    if (runtime::waits_for_sites(status)) {
      for (const SiteId site : status.wait().sites()) for_site[{id.site, site}].insert(id);
    }
    // A correct PBFT server waits for any quorum, and names nobody.
    if (config.sites[id.site].quorums().byzantine) continue;
    for (const ServerIndex server : status.wait().servers()) {
      if (!can_confirm(voters, {id.site, server})) for_server[{id.site, server}].insert(id);
    }
  }
  Problems problems;
  for (const auto& [sites, servers] : for_site) {
    const auto [site, awaited] = sites;
    if (!speak_for_site(config, servers) || has_lost_state(config, voters, site)) continue;
    problems.push_back(make_problem("site_awaited", {.sites = {awaited}}, config.sites[site].name,
                                    config.sites[awaited].name,
                                    how_to_end_wait_for_site(config, voters, servers, awaited)));
  }
  for (const auto& [id, servers] : for_server) {
    if (has_lost_state(config, voters, id.site)) continue;
    problems.push_back(make_problem("server_awaited", {.servers = {id}}, epoch.member(id).label(),
                                    list_witnesses(epoch, servers),
                                    how_to_end_wait_for_server(epoch, voters, servers, id)));
  }
  return problems;
}

Problems find_forks(const ClusterConfig& config, const Statuses& statuses) {
  std::map<std::pair<SiteId, SiteId>, std::set<ServerId>> reports;
  for (const auto& [id, status] : statuses) {
    for (const SiteId site : status.fork().sites()) {
      if (site != id.site) reports[{id.site, site}].insert(id);
    }
  }
  std::set<std::pair<SiteId, SiteId>> pairs;
  for (const auto& [sites, servers] : reports) {
    if (speak_for_site(config, servers)) pairs.insert(std::minmax(sites.first, sites.second));
  }
  Problems problems;
  problems.reserve(pairs.size());
  for (const auto& [one, other] : pairs) {
    problems.push_back(make_problem("sites_forked", {.sites = {one, other}}, config.sites[one].name,
                                    config.sites[other].name));
  }
  for (const auto& [site, servers] : stopped_by_site(statuses)) {
    if (!speak_for_site(config, servers)) continue;
    problems.push_back(make_problem("site_stopped", {.sites = {site}}, config.sites[site].name));
  }
  return problems;
}

bool has_stopped_site(const ClusterConfig& config, const Statuses& statuses) {
  return std::ranges::any_of(stopped_by_site(statuses), [&config](const auto& entry) {
    return speak_for_site(config, entry.second);
  });
}

}  // namespace steward::cli
