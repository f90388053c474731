#include "cli/snapshot/site_choice.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "cli/client/witnesses.h"
#include "process/output.h"

namespace steward::cli {
namespace {

bool is_unanswered_by_site(const Status& status) {
  return !status && (status.error().code == ErrorCode::kUnavailable ||
                     status.error().code == ErrorCode::kUnknown);
}

// Returns the named site, and those of which a server answers.
std::vector<SiteId> most_advanced_first(const ClusterConfig& config,
                                        const SiteClientOptions& options) {
  wire::ClientMessage request;
  request.mutable_status_request()->set_id(1);
  const auto heard = ask_servers(options.connection, config, all_servers(config), request,
                                 [](const auto& message) { return message.has_status_reply(); });
  std::vector<SiteId> sites = {options.site};
  if (!heard) return sites;
  Statuses statuses;
  for (const auto& [id, message] : heard->answers) {
    statuses[id] = message.status_reply();
    if (std::ranges::count(sites, id.site) == 0) sites.push_back(id.site);
  }
  std::ranges::stable_sort(sites, std::greater(), [&](SiteId site) {
    return reached(config, statuses, site, &wire::StatusReply::sequence);
  });
  return sites;
}

}  // namespace

Status begin_at_best_site(const ClusterConfig& config, const SiteClientOptions& options,
                          bool allows_stale, const BeginAtSite& begin) {
  Status named = begin(options.site, /*is_recent=*/true);
  if (!is_unanswered_by_site(named)) return named;
  const std::vector<SiteId> sites = most_advanced_first(config, options);
  for (const SiteId site : sites) {
    if (site == options.site) continue;
    process::remark("nothing was ordered in time; trying site {}\n", config.sites[site].name);
    if (Status there = begin(site, /*is_recent=*/true); !is_unanswered_by_site(there)) return there;
  }
  if (!allows_stale) {
    return Error{ErrorCode::kUnavailable,
                 named.error().message +
                     "\nNothing is saved, because a copy could lack acknowledged writes. See "
                     "`steward status`, or accept such a copy with --allow-stale"};
  }
  for (const SiteId site : sites) {
    Status there = begin(site, /*is_recent=*/false);
    if (there) return there;
    if (site == options.site) named = there;
  }
  return named;
}

}  // namespace steward::cli
