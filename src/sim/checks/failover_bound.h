// The bound that an operator would accept. Under light load, a client waits for at most a few
// failovers with undoubled timeouts, however long earlier outages have lasted
// (docs/protocols/agreement.md#liveness-bounds).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/checks/wait_log.h"
#include "sim/world.h"

namespace steward::sim {

// This is the time to replace all holders that may fail together, if no timeout has grown.
Duration failover_time(const ClusterConfig& config);
// It is a small multiple of that time. Byzantine servers never heal, and add their allowance.
Duration failover_bound(const World& world);

class FailoverBound {
 public:
  // `world` outlives this object. The servers `outside` are still faulty.
  FailoverBound(World& world, std::set<ServerId> outside)
      : world_(world), outside_(std::move(outside)), log_(world), sampled_at_(world.now()) {}

  // Call it regularly. It reports a miss and returns false if a user of one of these sites has
  // waited for the whole bound while that site and a quorum of sites were caught up and could vote.
  bool holds_for(const std::vector<SiteId>& sites);

 private:
  struct Wait {
    Duration asked{0};
    Duration counted{0};
  };

  std::set<SiteId> level_sites(Sequence allowed_lag) const;

  World& world_;
  const std::set<ServerId> outside_;
  WaitLog log_;
  Duration sampled_at_;
  Sequence agreed_ = 0;  // The cluster had ordered this much at `sampled_at_`.
  std::map<SiteId, Wait> waits_;
};

// Each of these sites writes once. The result is the longest wait. It is nullopt, with a violation
// that names the `occasion`, if one exceeds the bound. If that miss is excused, the writes have the
// time for recovery instead.
std::optional<Duration> demand_writes(World& world, const std::vector<SiteId>& sites,
                                      const std::string& occasion);
void begin_small_write(World& world, SiteId site, SiteClients::Done done);
std::vector<SiteId> sites_with_clients(const World& world);  // It omits Byzantine sites.

// The cluster is healed. It is a violation, and the result is false, unless within the bound every
// correct server that awaits no operator votes in the views of its peers. If that miss is excused,
// the servers have the time for recovery instead.
bool demand_all_votes(World& world);
// Whether Checker::is_left_behind() holds of a correct server.
bool is_any_left_behind(const World& world);

}  // namespace steward::sim
