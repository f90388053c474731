// How large the leader site lets its proposals and its log grow
// (docs/protocols/clients.md#windows). The logical machine uses these limits, so they depend only
// on replicated state.
#pragma once

#include <algorithm>
#include <cstddef>

#include "common/features.h"
#include "steward/cluster_config.h"
#include "wire/limits.h"

namespace steward::site {

struct ProposalLimits {
  std::size_t batch_bytes = 0;  // A proposal is closed at this size.
  std::size_t log_bytes = 0;    // From this size on, empty batches lead to the next checkpoint.
};

// `outstanding_bytes` are those of the updates that wait or are proposed, and are not committed.
inline ProposalLimits proposal_limits(const OrderingConfig& ordering, Rules rules,
                                      std::size_t outstanding_bytes) {
  // Batches are kept until the next checkpoint, in memory and in each snapshot of the site.
  constexpr std::size_t kMaxWideLogBytes = 16 << 20;
  // The rates of the links are not replicated, so the machine judges them by its load. It takes the
  // window of fast links to admit more than the base window and one largest update.
  constexpr std::size_t kBytesOfFastLinks = 6 << 20;
  constexpr std::size_t kScaleOfFastLinks = 4;
  const bool is_fast =
      rules.has(Feature::kLargerProposals) && outstanding_bytes > kBytesOfFastLinks;
  const std::size_t scale = is_fast ? kScaleOfFastLinks : 1;
  return {std::min(scale * ordering.max_batch_bytes, limits::kMaxWideBatchBytes),
          scale * kMaxWideLogBytes};
}

}  // namespace steward::site
