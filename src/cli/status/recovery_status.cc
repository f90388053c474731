#include "cli/status/recovery_status.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "cli/status/server_lists.h"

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

}  // namespace

Problems find_waiting(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::map<std::pair<SiteId, SiteId>, std::set<ServerId>> for_site;
  std::map<ServerId, std::set<ServerId>> for_server;
  for (const auto& [id, status] : statuses) {
    for (const SiteId site : status.wait().sites()) for_site[{id.site, site}].insert(id);
    for (const ServerIndex server : status.wait().servers()) {
      const auto peer = statuses.find({id.site, server});
      if (peer == statuses.end() || peer->second.quarantine().needs_readmission()) {
        for_server[{id.site, server}].insert(id);
      }
    }
  }
  Problems problems;
  for (const auto& [sites, servers] : for_site) {
    if (!speak_for_site(epoch.config, servers)) continue;
    problems.push_back(make_problem(
        "site_awaited", {.sites = {sites.second}}, epoch.config.sites[sites.first].name,
        epoch.config.sites[sites.second].name, epoch.config.sites[sites.second].name));
  }
  for (const auto& [id, servers] : for_server) {
    // A site that tolerates Byzantine servers needs a quorum, and no statement replaces that.
    if (epoch.config.sites[id.site].quorums().byzantine) continue;
    problems.push_back(make_problem("server_awaited", {.servers = {id}}, epoch.member(id).label(),
                                    list_witnesses(epoch, servers),
                                    statuses.contains(id)
                                        ? "it cannot answer in quarantine; if its original disk is"
                                        : "start it; if it has never run or is",
                                    epoch.member(id).name()));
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
