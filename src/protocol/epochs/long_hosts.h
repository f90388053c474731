// Programs of release 0.3 refuse a link that names a long host, and so every later link too.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "common/result.h"
#include "protocol/epochs/chain.h"

namespace steward::epochs {

inline constexpr std::size_t kLongestFrozenHost = 64;

// A long host of `next`, if no epoch of the chain has had one.
std::optional<std::string> first_long_host(const Chain& chain, const Epoch& next);

// Fails if `next` has a long host and its cluster version does not allow that.
Status check_long_hosts(const Epoch& next);

}  // namespace steward::epochs
