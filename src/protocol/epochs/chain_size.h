// The limit on a chain. Each link holds a whole configuration, with all clients that were ever
// listed, and no program reads a chain file that is larger than the limit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "protocol/epochs/chain.h"

namespace steward::epochs {

inline constexpr std::uint64_t kMaxChainBytes = 256 << 20;

// Fails if the link of this change could take the chain file past `limit`.
Status check_chain_size(const Chain& chain, const Proposal& proposal,
                        std::uint64_t limit = kMaxChainBytes);

// A line for `steward status`, once the chain has reached three quarters of `limit`.
std::optional<std::string> warning_about_size(const Chain& chain,
                                              std::uint64_t limit = kMaxChainBytes);

}  // namespace steward::epochs
