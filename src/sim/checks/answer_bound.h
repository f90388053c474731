// The bound of progress allows for every timeout in turn, which adds up to many minutes.
// AnswerBound applies a much shorter one while a site is served: the cluster orders updates, and
// enough of the site's correct servers execute them to answer a client.
#pragma once

#include <map>
#include <vector>

#include "sim/world.h"

namespace steward::sim {

class AnswerBound {
 public:
  // `world` outlives this object.
  AnswerBound(World& world, Duration bound)
      : world_(world), bound_(bound), sampled_at_(world.now()), agreed_(world.checker().agreed()) {}

  // Call it regularly. It reports a miss and returns false if a user of one of these sites has
  // waited for the whole bound while that site was served.
  bool holds_for(const std::vector<SiteId>& sites);

 private:
  bool is_served(SiteId site) const;

  World& world_;
  const Duration bound_;
  Duration sampled_at_;
  Sequence agreed_;  // The cluster had ordered this much at `sampled_at_`.
  std::map<SiteId, Duration> served_since_;
};

}  // namespace steward::sim
