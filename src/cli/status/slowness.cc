#include "cli/status/slowness.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

#include "common/quorum.h"
#include "wire/slow_holder.h"

namespace steward::cli {
namespace {

// A correct holder has a little debt now and then.
constexpr std::uint64_t kNotableDebtPercent = 50;

// What a claim is about: the role, and the reporter, site, server and peer of a Replacement.
using RoleHolder = std::tuple<wire::Role, SiteId, SiteId, ServerIndex, ServerIndex>;
// For each holder, the numbers that the servers of each site give.
using PaceClaims = std::map<RoleHolder, std::map<SiteId, std::vector<std::uint64_t>>>;

// Returns the highest number that a correct peer has reached, or 0 if too few give one.
std::uint64_t confirmed_number(std::vector<std::uint64_t> numbers, const Quorums& peers) {
  if (numbers.size() < peers.one_correct()) return 0;
  std::ranges::sort(numbers, std::greater());
  return numbers[peers.one_correct() - 1];
}

// All sites judge the leader site, so their claims about it belong together.
SiteId reporter_of(wire::Role role, SiteId site, ServerId claimant) {
  return role == wire::ROLE_LEADER_SITE ? site : claimant.site;
}

// Only one site knows about its leader and its links. A claim about the leader site needs sites
// that include a correct one.
std::map<RoleHolder, std::uint64_t> confirm_claims(const ClusterConfig& config,
                                                   const PaceClaims& claims) {
  std::map<RoleHolder, std::uint64_t> confirmed;
  for (const auto& [holder, by_site] : claims) {
    std::vector<std::uint64_t> of_sites;
    for (const auto& [site, numbers] : by_site) {
      of_sites.push_back(confirmed_number(numbers, config.sites[site].quorums()));
    }
    const std::uint64_t number = std::get<wire::Role>(holder) == wire::ROLE_LEADER_SITE
                                     ? confirmed_number(std::move(of_sites), config.quorums())
                                     : of_sites.front();
    if (number > 0) confirmed[holder] = number;
  }
  return confirmed;
}

std::string name_debtor(const ClusterConfig& config, wire::Role role, SiteId reporter,
                        SiteId site) {
  const std::string& name = config.sites[site].name;
  if (role == wire::ROLE_LEADER) return "the leader of site " + name;
  if (role == wire::ROLE_LEADER_SITE) return "leader site " + name;
  return fmt::format("the link from {} to {}", config.sites[reporter].name, name);
}

void add_debt_lines(const ClusterConfig& config, const Statuses& statuses,
                    std::vector<std::string>& lines) {
  PaceClaims claims;
  for (const auto& [id, status] : statuses) {
    for (const wire::RoleDebt& one : status.pace().debts()) {
      claims[{one.role(), reporter_of(one.role(), one.site(), id), one.site(), 0, 0}][id.site]
          .push_back(100 * one.debt_us() / one.budget_us());
    }
  }
  for (const auto& [holder, percent] : confirm_claims(config, claims)) {
    if (percent < kNotableDebtPercent) continue;
    const auto& [role, reporter, site, server, peer] = holder;
    lines.push_back(fmt::format("{} has been slow, and has used {}% of its budget",
                                name_debtor(config, role, reporter, site), percent));
  }
}

}  // namespace

std::vector<Replacement> confirmed_replacements(const ClusterConfig& config,
                                                const Statuses& statuses) {
  PaceClaims claims;
  for (const auto& [id, status] : statuses) {
    for (const wire::SlowHolder& one : status.pace().replaced()) {
      const SiteId reporter = reporter_of(one.role(), one.site(), id);
      claims[{one.role(), reporter, one.site(), one.server(), one.peer()}][id.site].push_back(
          one.times());
    }
  }
  std::vector<Replacement> replacements;
  for (const auto& [holder, times] : confirm_claims(config, claims)) {
    const auto& [role, reporter, site, server, peer] = holder;
    Replacement& one = replacements.emplace_back();
    one.reporter = reporter;
    one.holder.set_role(role);
    one.holder.set_site(site);
    one.holder.set_server(server);
    one.holder.set_peer(peer);
    one.holder.set_times(times);
  }
  std::ranges::stable_sort(replacements, std::greater(),
                           [](const Replacement& one) { return one.holder.times(); });
  return replacements;
}

std::vector<std::string> describe_slowness(const epochs::Epoch& epoch, const Statuses& statuses) {
  const std::vector<Replacement> replacements = confirmed_replacements(epoch.config, statuses);
  std::vector<std::string> lines;
  for (const Replacement& one : replacements) {
    if (lines.size() == kMostReplacementLines) {
      lines.push_back(fmt::format("`steward status --json` lists all {} that were replaced",
                                  replacements.size()));
      break;
    }
    lines.push_back(
        wire::describe_replacement(epoch.config, one.reporter, one.holder, *epoch.keys));
  }
  add_debt_lines(epoch.config, statuses, lines);
  return lines;
}

std::set<std::pair<SiteId, SiteId>> confirmed_detours(const ClusterConfig& config,
                                                      const Statuses& statuses) {
  std::map<std::pair<SiteId, SiteId>, std::uint32_t> claims;
  std::set<std::pair<SiteId, SiteId>> detours;
  for (const auto& [id, status] : statuses) {
    const std::uint32_t needed = config.sites[id.site].quorums().one_correct();
    for (const SiteId to : status.pace().detoured_sites()) {
      if (++claims[{id.site, to}] == needed) detours.emplace(id.site, to);
    }
  }
  return detours;
}

std::set<SiteId> unfit_sites(const ClusterConfig& config, const Statuses& statuses) {
  std::map<SiteId, std::uint32_t> claims;
  std::set<SiteId> sites;
  for (const auto& [id, status] : statuses) {
    if (!status.pace().is_site_unfit()) continue;
    if (++claims[id.site] == config.sites[id.site].quorums().one_correct()) sites.insert(id.site);
  }
  return sites;
}

std::string describe_detours_and_fitness(const ClusterConfig& config, const Statuses& statuses) {
  std::map<SiteId, std::vector<std::string>> targets;
  for (const auto& [from, to] : confirmed_detours(config, statuses)) {
    targets[from].push_back(config.sites[to].name);
  }
  std::string text;
  for (const auto& [from, to] : targets) {
    text +=
        fmt::format("site {} sends to {} through another site; check the network between them\n",
                    config.sites[from].name, fmt::join(to, ", "));
  }
  for (const SiteId site : unfit_sites(config, statuses)) {
    text += fmt::format(
        "site {} is too slow or too badly connected to lead; check its disks, load and links\n",
        config.sites[site].name);
  }
  return text;
}

}  // namespace steward::cli
