// The payloads of the users of SiteClients.
#pragma once

#include <cstdint>

#include "sim/workloads/site_clients.h"

namespace steward::sim {

// It sets the key and counts a counter, and leaves in `value` what it writes.
Bytes write_request(const Workload& workload, const Bytes& key, std::uint64_t operation,
                    Bytes& value);
// `unique` is a key that no other request names.
Bytes read_request(const Workload& workload, const Bytes& key, const Bytes& unique);
Bytes read_of_any_counter();

}  // namespace steward::sim
