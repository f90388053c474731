// The way of a state transfer that trusted nodes relay (docs/protocols/trusted-nodes.md).
#pragma once

#include <optional>
#include <vector>

#include "steward/cluster_config.h"
#include "wire/state.pb.h"

namespace steward::step {

inline ServerId asker_of(const wire::Route& route) { return {route.asker_site(), route.asker()}; }
inline ServerId source_of(const wire::Route& route) {
  return {route.source_site(), route.source()};
}

// The servers that a request passes, from the asker to the source. It is empty unless the route
// joins two holders of the state that are not linked, by way of their own trusted nodes.
std::vector<ServerId> hops_of(const ClusterConfig& config, const wire::Route& route);

enum class Towards { kSource, kAsker };
// The neighbour of `self` on the route, or nullopt if there is none.
std::optional<ServerId> next_hop(const ClusterConfig& config, const wire::Route& route,
                                 ServerId self, Towards direction);

}  // namespace steward::step
