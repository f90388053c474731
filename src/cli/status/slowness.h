// Says who has been replaced for being slow, and who is close to that, as far as correct servers
// confirm it (docs/protocols/pace.md#what-operators-see). The functions are pure, and all statuses
// must be presentable (cli/client/presentable.h).
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/client/witnesses.h"
#include "common/ids.h"
#include "protocol/epochs/epoch.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"

namespace steward::cli {

struct Replacement {
  SiteId reporter = 0;      // Its servers have counted it. For a leader site, it is that site.
  wire::SlowHolder holder;  // A correct server has counted at least `times`.
};

// The most frequent come first.
std::vector<Replacement> confirmed_replacements(const ClusterConfig& config,
                                                const Statuses& statuses);

// So many replacements have a line of their own.
inline constexpr std::size_t kMostReplacementLines = 20;

// Returns a line for each replacement, and for each holder that has used half of its budget. These
// are no problems of the cluster, which deals with them itself.
std::vector<std::string> describe_slowness(const epochs::Epoch& epoch, const Statuses& statuses);

// The first site of each pair sends to the second through a third.
std::set<std::pair<SiteId, SiteId>> confirmed_detours(const ClusterConfig& config,
                                                      const Statuses& statuses);
// These sites find themselves too slow or too badly connected to lead.
std::set<SiteId> unfit_sites(const ClusterConfig& config, const Statuses& statuses);
// Returns a line for each site that takes detours, and for each that is unfit.
std::string describe_detours_and_fitness(const ClusterConfig& config, const Statuses& statuses);

}  // namespace steward::cli
