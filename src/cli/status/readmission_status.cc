#include "cli/status/readmission_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

#include "cli/status/server_lists.h"
#include "server/runtime/counters.h"
#include "server/runtime/waits.h"

namespace steward::cli {
namespace {

// An answer takes a moment. Learning takes hundreds of empty batches, at as few as 8 a second.
constexpr Duration kLongestAsking = 30s;
constexpr Duration kLongestLearning = 300s;

bool is_outvoted(const wire::StatusReply& status) {
  return status.quarantine().reason() == wire::QUARANTINE_OUTVOTED;
}

// A new epoch would not help a server that merely lacks peers to answer it, and would make an
// outvoted server discard its data.
bool is_overdue(const wire::StatusReply& status, bool has_its_peers) {
  const Duration silent = duration_of(status, runtime::counters::kNotVotingMs);
  if (!has_its_peers || is_outvoted(status)) return false;
  if (runtime::is_recovering(status)) return silent >= kLongestLearning;
  return (status.has_quarantine() || runtime::awaits_confirmation(status)) &&
         silent >= kLongestAsking;
}

struct SiteVoters {
  std::set<ServerId> absent;
  std::set<ServerId> unadmitted;
  std::set<ServerId> overdue;
};

SiteVoters sort_voters(const ClusterConfig& config, const Statuses& voters, SiteId site,
                       bool does_site_work) {
  SiteVoters sorted;
  for (ServerId id{site, 0}; id.server < config.sites[site].servers.size(); ++id.server) {
    const auto status = voters.find(id);
    if (status == voters.end()) {
      sorted.absent.insert(id);
      continue;
    }
    if (runtime::is_unadmitted(status->second)) sorted.unadmitted.insert(id);
  }
  // Old copies that too few peers refuse can neither vote nor recover, and keep a recovering server
  // from its quorum. Under Paxos, `steward gone` ends such a wait.
  const bool is_deadlocked =
      config.sites[site].quorums().byzantine && sorted.absent.empty() && !sorted.unadmitted.empty();
  for (const auto& [id, status] : voters) {
    if (id.site == site && is_overdue(status, does_site_work || is_deadlocked)) {
      sorted.overdue.insert(id);
    }
  }
  return sorted;
}

bool leaves_quorum(const SiteConfig& site, std::size_t missing) {
  return missing + site.quorums().quorum() <= site.quorums().peers;
}

// A site with renewed shares may need a new key (protocol/epochs/kept_key.h).
const char* hint_at_new_keys(const Statuses& voters) {
  const bool has_renewed = std::ranges::any_of(voters, [](const auto& entry) {
    return entry.second.share_epoch() > 0 || entry.second.own_share_epoch() > 0;
  });
  return has_renewed ? " with --out DIRECTORY for any new keys" : "";
}

std::string how_to_readmit(const ClusterConfig& config, const Statuses& voters, SiteId site,
                           const Reach& reach, Readmissions& found) {
  const std::string& name = config.sites[site].name;
  const bool works = reach.able_sites().contains(site);
  if (!works && config.quorums().quorum() == config.sites.size()) {
    return "erase nothing, and replace the cluster as docs/recovery.md#the-cluster-has-stopped "
           "describes";
  }
  if (reach.able_sites().empty()) {
    return "a readmission needs a working quorum of sites, so bring the others back first, or see "
           "docs/recovery.md#the-cluster-has-stopped";
  }
  if (!works && config.site_faults == 0) {
    return fmt::format(
        "site_faults = 0 allows no readmission, so run `steward cluster replace-site --site {} "
        "--out DIRECTORY`",
        name);
  }
  found.sites.insert(site);
  const bool can_vote =
      leaves_quorum(config.sites[site], sort_voters(config, voters, site, works).absent.size());
  return fmt::format("{}run `steward cluster readmit --site {}`{}",
                     can_vote ? "" : "start a quorum of the site's servers, and ", name,
                     hint_at_new_keys(voters));
}

// A snapshot needs servers that agree, whereas one data directory has to be trusted. A faulty
// server can claim the highest sequence number, so the advice keeps a snapshot that is possible.
std::string how_to_rescue(const epochs::Epoch& epoch, const Statuses& statuses) {
  const ClusterConfig& config = epoch.config;
  Statuses holders = without_trusted_nodes(config, statuses);
  std::erase_if(holders, [&config](const auto& entry) {
    const auto& [id, status] = entry;
    const bool began_empty = config.sites[id.site].is_executor(id.server) ||
                             status.quarantine().reason() == wire::QUARANTINE_EMPTY;
    return began_empty && status.sequence() == 0;
  });
  if (holders.empty()) return "take your last backup";
  const auto furthest = std::ranges::max_element(
      holders, {}, [](const auto& entry) { return entry.second.sequence(); });
  std::set<ServerId> all;
  std::set<ServerId> newest;
  for (const auto& [id, status] : holders) {
    all.insert(id);
    if (status.sequence() == furthest->second.sequence()) newest.insert(id);
  }
  std::string snapshot = "rescue the data with `steward backup --snapshot DIR --allow-stale`";
  if (include_correct(config, newest)) return snapshot;
  const std::string copy = fmt::format(
      "stop server {}, which reports the newest state, rescue its data with `steward backup --data "
      "DIR`",
      epoch.member(furthest->first).label());
  return include_correct(config, all) ? snapshot + ", or " + copy : copy;
}

Problem describe_stop(const epochs::Epoch& epoch, const Statuses& statuses,
                      const std::set<SiteId>& lost) {
  std::string names;
  for (const SiteId site : lost) {
    names += (names.empty() ? "" : ", ") + epoch.config.sites[site].name;
  }
  return make_problem("cluster_stopped", {}, (lost.size() == 1 ? "site " : "sites ") + names,
                      how_to_rescue(epoch, statuses));
}

// Under the Steward protocol, the servers of a contradicted site are not in quarantine.
std::string who_has_lost_state(const epochs::Epoch& epoch, const SiteVoters& servers, SiteId site) {
  const bool is_contradicted = leaves_quorum(epoch.config.sites[site], servers.unadmitted.size());
  return is_contradicted ? "its servers" : list_machines(epoch, servers.unadmitted);
}

void judge_recovery(const epochs::Epoch& epoch, const Statuses& voters, SiteId site,
                    const Reach& reach, Readmissions& found) {
  const SiteConfig& one = epoch.config.sites[site];
  const SiteVoters servers =
      sort_voters(epoch.config, voters, site, reach.able_sites().contains(site));
  const auto remedy = [&] {
    return found.is_stopped ? "no other sites can readmit it"
                            : how_to_readmit(epoch.config, voters, site, reach, found);
  };
  const std::set<ServerId>& unadmitted = servers.unadmitted;
  if (has_lost_state(epoch.config, voters, site)) {
    found.problems.push_back(make_problem("site_lost_state",
                                          {.sites = {site}, .servers = unadmitted}, one.name,
                                          who_has_lost_state(epoch, servers, site), remedy()));
  } else if (found.is_stopped) {
    return;
  } else if (!unadmitted.empty() &&
             !leaves_quorum(one, unadmitted.size() + servers.absent.size())) {
    found.problems.push_back(make_problem(
        "recovery_blocked", {.sites = {site}, .servers = servers.absent}, one.name,
        list_machines(epoch, unadmitted), list_machines(epoch, servers.absent), remedy()));
  } else if (!servers.overdue.empty()) {
    found.problems.push_back(make_problem("recovery_overdue",
                                          {.sites = {site}, .servers = servers.overdue}, one.name,
                                          list_machines(epoch, servers.overdue), remedy()));
  }
}

}  // namespace

bool awaits_founding(const epochs::Epoch& epoch, const Statuses& statuses) {
  const auto is_unused = [&epoch](const auto& entry) {
    const auto& [id, status] = entry;
    const bool is_executor = epoch.config.sites[id.site].is_executor(id.server);
    return is_executor ? status.sequence() == 0 : status.quarantine().awaits_founding();
  };
  return epoch.number == 0 && !without_executors(epoch.config, statuses).empty() &&
         std::ranges::all_of(statuses, is_unused);
}

bool has_lost_state(const ClusterConfig& config, const Statuses& voters, SiteId site) {
  return site_silence(config, voters, site) == wire::SITE_LEARNS ||
         !leaves_quorum(config.sites[site],
                        sort_voters(config, voters, site, false).unadmitted.size());
}

Readmissions find_readmissions(const epochs::Epoch& epoch, const Statuses& statuses,
                               const Reach& reach) {
  const ClusterConfig& config = epoch.config;
  const Statuses voters = without_executors(config, statuses);
  std::set<SiteId> lost;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (has_lost_state(config, voters, site)) lost.insert(site);
  }
  Readmissions found;
  found.is_stopped = lost.size() + config.quorums().quorum() > config.sites.size();
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    judge_recovery(epoch, voters, site, reach, found);
  }
  for (const auto& [id, status] : voters) {
    if (!is_outvoted(status)) continue;
    found.problems.push_back(
        make_problem("server_outvoted", {.servers = {id}}, epoch.member(id).label()));
  }
  if (found.is_stopped) found.problems.push_back(describe_stop(epoch, statuses, lost));
  return found;
}

}  // namespace steward::cli
