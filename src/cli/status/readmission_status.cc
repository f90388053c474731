#include "cli/status/readmission_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "cli/status/server_lists.h"
#include "server/runtime/counters.h"

namespace steward::cli {
namespace {

// A status has no field for these two states. The dashboard puts quotes around them.
constexpr std::string_view kAsksItsSite = "asks the others of its site whether they know better";
constexpr std::string_view kLearnsFromItsSite = "has forgotten what it promised, and learns";

// An answer takes a moment. Learning takes hundreds of empty batches, at as few as 8 a second.
constexpr Duration kLongestAsking = 30s;
constexpr Duration kLongestLearning = 300s;

bool gives_as_reason(const wire::StatusReply& status, std::string_view reason) {
  return status.silent().find(reason) != std::string::npos;
}

// Such a server votes again only if a quorum of its site works without it.
bool has_lost_promises(const wire::StatusReply& status) {
  return status.quarantine().needs_readmission() || gives_as_reason(status, kLearnsFromItsSite);
}

// A new epoch would not help a server that merely lacks peers to answer it.
bool is_overdue(const wire::StatusReply& status, bool does_site_work) {
  const Duration silent = duration_of(status, runtime::counters::kNotVotingMs);
  if (status.quarantine().needs_readmission()) return silent >= kLongestAsking;
  if (status.has_quarantine() || status.has_wait()) return false;
  if (gives_as_reason(status, kAsksItsSite)) return does_site_work && silent >= kLongestAsking;
  const bool learns = has_lost_promises(status) || status.site_silence() == wire::SITE_LEARNS;
  return learns && silent >= kLongestLearning;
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
  if (found.is_stopped) return "no other sites can readmit it";
  if (!reach.able_sites().contains(site) && config.site_faults == 0) {
    return "no other sites can readmit it, so see \"Replace the cluster\" in docs/recovery.md";
  }
  if (reach.able_sites().empty()) {
    return "a readmission needs a working quorum of sites, so bring the others back first, or see "
           "\"Replace the cluster\" in docs/recovery.md";
  }
  found.sites.insert(site);
  return fmt::format("run `steward cluster readmit --site {}`{}", config.sites[site].name,
                     hint_at_new_keys(voters));
}

bool has_lost_quorum(const ClusterConfig& config, const Statuses& voters, SiteId site) {
  const auto lost = std::ranges::count_if(voters, [site](const auto& entry) {
    return entry.first.site == site && has_lost_promises(entry.second);
  });
  const Quorums quorums = config.sites[site].quorums();
  return lost + quorums.quorum() > quorums.peers;
}

bool have_too_many_sites_lost_state(const ClusterConfig& config, const Statuses& voters) {
  std::uint32_t others = 0;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (!has_lost_quorum(config, voters, site)) ++others;
  }
  return others < config.quorums().quorum();
}

}  // namespace

Readmissions find_readmissions(const epochs::Epoch& epoch, const Statuses& voters,
                               const Reach& reach) {
  Readmissions found;
  found.is_stopped = have_too_many_sites_lost_state(epoch.config, voters);
  for (SiteId site = 0; site < epoch.config.sites.size(); ++site) {
    const bool works = reach.able_sites().contains(site);
    std::set<ServerId> lost;
    std::set<ServerId> overdue;
    for (const auto& [id, status] : voters) {
      if (id.site == site && has_lost_promises(status)) lost.insert(id);
      if (id.site == site && is_overdue(status, works)) overdue.insert(id);
    }
    const std::string& name = epoch.config.sites[site].name;
    if (has_lost_quorum(epoch.config, voters, site)) {
      found.problems.push_back(make_problem(
          "site_lost_state", {.sites = {site}, .servers = lost}, name, list_machines(epoch, lost),
          how_to_readmit(epoch.config, voters, site, reach, found)));
    } else if (!overdue.empty() && !found.is_stopped) {
      found.problems.push_back(make_problem(
          "recovery_overdue", {.sites = {site}, .servers = overdue}, name,
          list_machines(epoch, overdue), how_to_readmit(epoch.config, voters, site, reach, found)));
    }
  }
  if (found.is_stopped) found.problems.push_back(make_problem("cluster_stopped", {}, "So"));
  return found;
}

std::optional<std::string> why_quarantine_lasts(const epochs::Epoch& epoch, const Statuses& voters,
                                                SiteId site) {
  std::set<ServerId> held;
  std::set<SiteId> awaited;
  std::uint32_t others = 0;
  for (const auto& [id, status] : voters) {
    if (id.site != site) continue;
    if (!status.has_quarantine() || status.epoch() < epoch.number) {
      ++others;
      continue;
    }
    held.insert(id);
    for (const SiteId silent : status.wait().sites()) {
      if (silent < epoch.config.sites.size()) awaited.insert(silent);
    }
  }
  if (held.empty() || others >= epoch.config.sites[site].quorums().quorum()) return std::nullopt;
  const std::string readmit =
      "`steward cluster readmit --site " + epoch.config.sites[site].name + "`";
  if (awaited.empty()) {
    return fmt::format(
        "the quarantine of {} has not ended, because the other sites had not answered before the "
        "change, or state was lost again since: keep all servers of the site running, and run {}",
        list_machines(epoch, held), readmit);
  }
  return fmt::format(
      "the quarantine of {0} has not ended, because site {1} does not answer: start or reconnect "
      "that site, or run `steward gone --site {1}` if it is lost for good; then run {2} if "
      "`steward status` still asks for it",
      list_machines(epoch, held), epoch.config.sites[*awaited.begin()].name, readmit);
}

}  // namespace steward::cli
