#include "cli/status/readmission_status.h"

#include <fmt/core.h>

#include <cstdint>
#include <string_view>

#include "cli/status/server_lists.h"
#include "common/features.h"
#include "server/runtime/counters.h"

namespace steward::cli {
namespace {

// A status has no field for these two states, and servers of all releases word them alike. The
// dashboard puts quotes around them.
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

// An empty server knows only the first version of its cluster, so the others have to tell.
std::string how_to_readmit(const ClusterConfig& config, const Statuses& voters, SiteId site,
                           bool does_site_work, Readmissions& found) {
  const Rules rules(static_cast<std::uint32_t>(reached(config, voters, &wire::StatusReply::rules)));
  if (!does_site_work && config.site_faults == 0) {
    return "no other sites can readmit it, so see \"Replace the cluster\" in docs/recovery.md";
  }
  if (!rules.has(Feature::kReconfiguration)) {
    return "this cluster version cannot readmit it, so see docs/changing.md";
  }
  found.sites.insert(site);
  return fmt::format("run `steward cluster readmit --site {}`", config.sites[site].name);
}

}  // namespace

Readmissions find_readmissions(const epochs::Epoch& epoch, const Statuses& voters,
                               const Reach& reach) {
  Readmissions found;
  for (SiteId site = 0; site < epoch.config.sites.size(); ++site) {
    const bool works = reach.able_sites().contains(site);
    std::set<ServerId> lost;
    std::set<ServerId> overdue;
    for (const auto& [id, status] : voters) {
      if (id.site == site && has_lost_promises(status)) lost.insert(id);
      if (id.site == site && is_overdue(status, works)) overdue.insert(id);
    }
    const Quorums quorums = epoch.config.sites[site].quorums();
    const std::string& name = epoch.config.sites[site].name;
    if (lost.size() + quorums.quorum() > quorums.peers) {
      found.problems.push_back(fmt::format(
          "site {} cannot regain its vote by itself, because {} may have lost state: {}", name,
          list_machines(epoch, lost), how_to_readmit(epoch.config, voters, site, works, found)));
    } else if (!overdue.empty()) {
      found.problems.push_back(
          fmt::format("site {}: the recovery of {} is overdue; start what is down, and if that "
                      "does not help, {}",
                      name, list_machines(epoch, overdue),
                      how_to_readmit(epoch.config, voters, site, works, found)));
    }
  }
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
