#include "cli/reconfigure/stranded_clients.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "config/address.h"
#include "process/output.h"
#include "protocol/epochs/long_hosts.h"

namespace steward::cli {
namespace {

bool alters_members(const epochs::Epoch& now, const epochs::Epoch& next) {
  const auto is_same = [](const epochs::Member& one, const epochs::Member& other) {
    return one.key == other.key &&
           config::address_text(one.address) == config::address_text(other.address);
  };
  return !std::ranges::equal(now.members(), next.members(), is_same);
}

// An old client connects to one site only, so a correct server of any site is enough.
bool is_reported_as_old(const ClusterConfig& config, const Statuses& statuses,
                        const std::string& name) {
  std::map<std::pair<SiteId, bool>, std::uint32_t> reports;
  for (const auto& [id, status] : statuses) {
    if (std::ranges::find(status.old_clients(), name) == status.old_clients().end()) continue;
    const SiteConfig& site = config.sites[id.site];
    const bool is_executor = site.is_executor(id.server);
    const Quorums peers = is_executor ? site.holders() : site.quorums();
    if (++reports[{id.site, is_executor}] >= peers.one_correct()) return true;
  }
  return false;
}

std::string long_host_consequence(const std::string& host) {
  return fmt::format(
      "the host {} has more than {} characters, so gateways, library clients and commands of "
      "release 0.3 cannot follow this change or any later one",
      host, epochs::kLongestFrozenHost);
}

}  // namespace

std::vector<std::string> warn_of_stranded_clients(const epochs::Chain& chain,
                                                  const epochs::Epoch& next,
                                                  const Statuses& statuses) {
  if (const auto host = epochs::first_long_host(chain, next)) {
    process::remark("warning: {}\n", long_host_consequence(*host));
  }
  std::vector<std::string> names;
  if (!alters_members(chain.current(), next)) return names;
  for (const std::string& name : next.keys->client_names) {
    if (is_reported_as_old(chain.current().config, statuses, name)) names.push_back(name);
  }
  if (names.empty()) return names;
  process::remark(
      "warning: these clients run release 0.1 or 0.2 and do not learn of changes, so upgrade them "
      "before too few of the servers that they know remain: {}\n",
      fmt::format("{}", fmt::join(names, ", ")));
  return names;
}

Status check_consent_to_long_hosts(const epochs::Chain& chain, const epochs::Epoch& next,
                                   bool has_consent) {
  const auto host = epochs::first_long_host(chain, next);
  if (!host || has_consent) return {};
  return bad_input(long_host_consequence(*host) + ": upgrade them, and give --allow-long-hosts");
}

}  // namespace steward::cli
