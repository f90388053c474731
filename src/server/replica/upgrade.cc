#include "server/replica/upgrade.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "steward/cluster_config.h"

namespace steward::replica {

// No earlier release opens an epoch that has begun with this version.
void Upgrade::open(const storage::Store& store) {
  is_marked_ = Rules(store.required_rules()).includes(Rules::newest()) ||
               Rules(epoch_.keys->rules).includes(Rules::newest());
}

bool Upgrade::admits(ServerId from) {
  if (is_marked_ || is_held_back_) return true;
  heard_.insert(from);
  if (!has_met_quorum()) return from == epoch_.self;
  probe<"server marks its store for an upgrade">();
  is_marked_ = box_.output().marks_store = true;
  heard_.clear();
  return true;
}

// Only programs of this version can connect. A site with a quorum of them can no longer work under
// the previous release. A server that is such a quorum by itself waits for one other server, unless
// the cluster has none.
bool Upgrade::has_met_quorum() const {
  const auto& sites = epoch_.cluster.sites;
  if (heard_.size() == 1) return sites.size() == 1 && sites.front().members() == 1;
  return std::ranges::any_of(heard_, [&](ServerId one) {
    const SiteConfig& site = sites.at(one.site);
    const auto votes_there = [&](ServerId other) {
      return other.site == one.site && !site.is_executor(other.server);
    };
    return std::cmp_greater_equal(std::ranges::count_if(heard_, votes_there),
                                  site.quorums().quorum());
  });
}

}  // namespace steward::replica
