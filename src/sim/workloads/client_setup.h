// These functions derive the users and the client processes of a site from a workload.
#pragma once

#include <cstddef>
#include <cstdint>

#include "client/client.h"
#include "sim/workloads/site_clients.h"

namespace steward::sim {

std::uint32_t users_of(SiteId site, std::size_t sites, const Workload& workload);
client::Options client_options(SiteId site, const Environment& env, const Workload& workload);
// A process that has its key to itself has no origin.
Bytes origin_of(const Workload& workload, std::size_t process);
// The other users keep to the form of request with which they began.
inline bool follows_graph(std::size_t user) { return user % 4 != 1; }

}  // namespace steward::sim
