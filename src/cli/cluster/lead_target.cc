#include "cli/cluster/lead_target.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "cli/status/catch_up_status.h"
#include "cli/status/epoch_status.h"
#include "cli/status/health.h"
#include "cli/status/reach.h"
#include "cli/status/slowness.h"
#include "wire/site_silence.h"

namespace steward::cli {
namespace {

constexpr const char* kIsBehind = "it is behind; wait until `steward status` shows it caught up";
constexpr const char* kSeeRemedy = "; `steward status` says what to do";

// Returns the local leader or the leader site that a quorum of the site's servers follows.
std::optional<std::uint32_t> followed_in(const ClusterConfig& config, const Statuses& voters,
                                         SiteId site, bool is_local) {
  std::map<std::uint32_t, std::uint32_t> followers;
  for (const auto& [id, status] : voters) {
    if (id.site != site || (is_local ? status.local_changing() : status.wide_changing())) continue;
    const std::uint32_t leader = is_local ? status.local_leader() : status.leader_site();
    if (++followers[leader] == config.sites[site].quorums().quorum()) return leader;
  }
  return std::nullopt;
}

// The statuses are of different moments, so a small difference means nothing.
bool is_far_behind(const ClusterConfig& config, Sequence own, Sequence of_others) {
  constexpr Sequence kUsualDifference = 256;
  return own < of_others && of_others - own > config.ordering.wide_window + kUsualDifference;
}

std::optional<std::string> obstacle_of_server(const epochs::Epoch& epoch, const Statuses& statuses,
                                              ServerId id) {
  const ClusterConfig& config = epoch.config;
  if (judge(epoch, statuses).faulty.contains(id)) {
    return "its site has convicted it; replace it with `steward cluster replace-server`";
  }
  if (!statuses.contains(id)) return "it does not answer; start it, or choose another server";
  const wire::StatusReply& status = statuses.at(id);
  if (!status.silent().empty()) {
    return "it does not vote, because it " + status.silent() + kSeeRemedy;
  }
  const Sequence of_site = reached(config, statuses, id.site, &wire::StatusReply::sequence);
  if (status.epoch() < epoch.number || status.transfer().sequence() != 0 ||
      is_far_behind(config, status.sequence(), of_site)) {
    return kIsBehind;
  }
  if (!Reach(config, statuses).able(id.site).contains(id.server)) {
    return fmt::format("it is in no quorum of servers that vote, sign and hear each other{}",
                       kSeeRemedy);
  }
  return std::nullopt;
}

std::optional<std::string> obstacle_of_site(const epochs::Epoch& epoch, const Statuses& statuses,
                                            SiteId site) {
  const ClusterConfig& config = epoch.config;
  if (judge(epoch, statuses).faulty_sites.contains(site)) {
    return "other sites have convicted it; replace it with `steward cluster replace-site`";
  }
  if (std::ranges::none_of(statuses, [site](const auto& one) { return one.first.site == site; })) {
    return "none of its servers answers; start them, or choose another site";
  }
  const Reach reach(config, statuses);
  if (reach.able(site).empty()) {
    return fmt::format("too few of its servers vote, sign and hear each other{}", kSeeRemedy);
  }
  if (const auto silence = site_silence(config, statuses, site); silence != wire::SITE_VOTES) {
    return fmt::format("it does not vote, because it {}{}", wire::to_string(silence), kSeeRemedy);
  }
  if (catches_up(config, statuses, site) ||
      is_far_behind(config, reached(config, statuses, site, &wire::StatusReply::sequence),
                    reached(config, statuses, &wire::StatusReply::sequence))) {
    return kIsBehind;
  }
  if (!reach.able_sites().contains(site)) {
    return fmt::format("it is in no quorum of sites that work and hear each other{}", kSeeRemedy);
  }
  if (unfit_sites(config, statuses).contains(site)) {
    return "it finds itself too slow or too badly connected; check its disks, its load and its "
           "links, or choose another site";
  }
  return std::nullopt;
}

}  // namespace

std::string name_of_target(const epochs::Epoch& epoch, const LeadTarget& target) {
  return target.server ? "server " + epoch.member({target.site, *target.server}).label()
                       : "site " + epoch.config.sites[target.site].name;
}

std::optional<LeadTarget> holder_of_role(const epochs::Epoch& epoch, const Statuses& statuses,
                                         const LeadTarget& target) {
  const ClusterConfig& config = epoch.config;
  const Statuses voters = without_executors(config, within_epoch(epoch, statuses));
  if (target.server) {
    const auto leader = followed_in(config, voters, target.site, /*is_local=*/true);
    if (!leader) return std::nullopt;
    return LeadTarget{target.site, leader};
  }
  std::map<SiteId, std::uint32_t> followers;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    const auto leader = followed_in(config, voters, site, /*is_local=*/false);
    if (leader && ++followers[*leader] == config.quorums().quorum()) return LeadTarget{*leader};
  }
  return std::nullopt;
}

Status check_can_lead(const epochs::Epoch& epoch, const Statuses& statuses,
                      const LeadTarget& target) {
  const std::string refusal = name_of_target(epoch, target) + " cannot lead: ";
  if (target.server && epoch.config.sites[target.site].is_executor(*target.server)) {
    return bad_input(refusal + "it is an executor; choose one of the site's trusted nodes");
  }
  if (statuses.empty()) return Error{ErrorCode::kUnavailable, "no server answers"};
  if (Status upgraded = check_upgraded(epoch, statuses); !upgraded) return upgraded;
  const auto obstacle = target.server
                            ? obstacle_of_server(epoch, statuses, {target.site, *target.server})
                            : obstacle_of_site(epoch, statuses, target.site);
  if (obstacle) return Error{ErrorCode::kUnhealthy, refusal + *obstacle};
  return {};
}

}  // namespace steward::cli
