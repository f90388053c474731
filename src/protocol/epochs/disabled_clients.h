// Which client keys the chain has disabled. A disabled client stays listed in all later epochs.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "common/result.h"
#include "protocol/epochs/chain.h"

namespace steward::epochs {

std::set<Bytes> disabled_clients(const Epoch& epoch);

// The number of the first epoch in which this client is disabled.
std::optional<std::uint32_t> disabled_since(const Chain& chain, BytesView key);

// Fails with kPermission if this client is disabled.
Status check_not_disabled(const Epoch& epoch, BytesView key);

}  // namespace steward::epochs
