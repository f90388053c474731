// From what the servers say: is the cluster well, and what can it still lose?
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Which site leads the others, as far as can be believed.
struct Lead {
  View view = 0;
  bool changing = false;  // to this view, which no server has installed
  SiteId site = 0;
};
Lead leader_site(const epochs::Epoch& epoch, const Statuses& all);

struct Health {
  bool healthy = false;  // updates are ordered, and no running site leaves its clients waiting
  Problems problems;
  std::string can_lose;  // one sentence
  bool orders = false;   // updates, even if the clients of some site wait
  // Those whom the problems name, each on the word of at least one correct server.
  std::set<ServerId> faulty;
  std::set<ServerId> diverged;
  std::set<ServerId> missing_votes;
  std::set<SiteId> faulty_sites;
  std::set<SiteId> catching_up;
  std::set<SiteId> to_readmit;
};

Health judge(const epochs::Epoch& epoch, const Statuses& statuses);

// Leaves out the servers that are faulty, that hold another state, or whose votes are missing.
Statuses without_unreliable(const ClusterConfig& config, const Statuses& statuses,
                            const Health& health);
// How many whole sites the cluster can lose, if its reliable servers keep `able_sites` working.
std::size_t count_spare_sites(const ClusterConfig& config, std::set<SiteId> able_sites,
                              const Health& health);

}  // namespace steward::cli
