// The format of a local round of the leader site. A PrePrepare or Prepare for one sequence number
// names the digest of its batch. An *aggregated* round covers consecutive numbers, and names the
// Merkle root over their digests. Its votes are thus hardly larger, and the prepare certificate of
// each number adds one path to them. These functions are pure.
#pragma once

#include <span>
#include <vector>

#include "crypto/merkle.h"
#include "protocol/steward/messages.h"

namespace steward::hierarchy {

// The last sequence number that a decoded PrePrepare or Prepare covers.
template <class Vote>
Sequence last_of(const Vote& vote) {
  return vote.sequence() + vote.following();
}

std::vector<crypto::Digest> digests_of(std::span<const wire::BatchPtr> batches);
// Needs at least one digest.
crypto::MerkleTree round_tree(std::span<const crypto::Digest> digests);

// How many of the first batches fit into one round. A batch always fits alone.
std::size_t fitting_round(std::span<const wire::BatchPtr> batches);
// Sets the digest and the length of a round of at least one batch, and returns its attachment.
wire::BatchPtr encode_round(std::span<const wire::BatchPtr> batches, proto::PrePrepare& said);
// Refuses a round that is too long, or whose numbers could overflow.
Status check_round_length(Sequence first, std::uint32_t following);
// Refuses an attachment that exceeds the limits or does not match. The updates are not examined.
Result<std::vector<wire::BatchPtr>> decode_round(const proto::PrePrepare& said,
                                                 const Bytes& attachment);

// The last proof in the certificate of the batch at `index`.
Bytes encode_round_path(const crypto::MerkleTree& tree, std::size_t index);
// The Prepare that a quorum must have signed, if this path belongs to this evidence.
Result<proto::Prepare> vote_behind_path(const proto::Evidence& evidence, const Bytes& path);

}  // namespace steward::hierarchy
