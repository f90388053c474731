// Corruption makes servers and whole sites of a simulated run Byzantine, and tells the checker whom
// it must no longer believe. One thread uses it, and it does not move.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "sim/attacks/attacks.h"
#include "sim/cluster/client_pool.h"
#include "sim/cluster/cluster.h"
#include "sim/world_options.h"

namespace steward::sim {

class Corruption {
 public:
  // All references but `options` outlive it.
  Corruption(const Environment& environment, Cluster& cluster, ClientPool& clients,
             const WorldOptions& options);

  // From now on these servers are Byzantine and collude. A run may corrupt at most f servers of a
  // site, unless it goes beyond what the cluster tolerates.
  void corrupt(const std::vector<ServerId>& servers, std::vector<StrategyPtr> strategies);
  void corrupt(const std::vector<ServerId>& servers, StrategyPtr strategy);
  // All servers of the site become Byzantine. Wide PBFT tolerates F such sites in a run. The site's
  // clients may be told anything, unless they require cross-site answers.
  void corrupt_site(SiteId site, StrategyPtr strategy);
  // From now on the server has a twin with an empty disk, and counts as Byzantine. Each peer talks
  // to one of the two, and the choice is drawn anew after each `interval`.
  void make_twins(ServerId server, Duration interval);
  // It corrupts up to f servers of each site with PBFT or executors, and under wide PBFT usually F
  // whole sites, with attacks drawn from the seed. A run beyond tolerance may have one more of
  // each. With `first_site`, the first site is the Byzantine one, if any may be. The result
  // describes the servers and their attacks.
  std::vector<std::string> corrupt_at_random(bool first_site = false);

  // These methods count only sites that are Byzantine as a whole.
  bool is_byzantine(SiteId site) const { return byzantine_sites_.contains(site); }
  bool has_byzantine_site() const { return !byzantine_sites_.empty(); }
  std::size_t byzantine_site_count() const { return byzantine_sites_.size(); }
  bool deceives_clients(SiteId site) const {
    return is_byzantine(site) && !env_.config.cross_site_answers;
  }
  SiteSeal seal_of(SiteId site) const;  // The result lets an attack sign for the site.

 private:
  void distrust(ServerId server);
  void distrust_site(SiteId site);
  std::vector<std::string> corrupt_sites_at_random(bool first_site);
  std::vector<ServerId> draw_servers(SiteId site);
  std::string corrupt_with_drawn_attacks(const std::vector<ServerId>& servers);
  void draw_twin_sides(ServerId server, Duration interval);

  const Environment& env_;
  Cluster& cluster_;
  ClientPool& clients_;
  const std::uint32_t beyond_;  // This many servers of a site, and sites, may exceed f and F.
  Random random_;
  std::set<SiteId> byzantine_sites_;
};

}  // namespace steward::sim
