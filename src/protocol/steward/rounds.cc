#include "protocol/steward/rounds.h"

#include <utility>

#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::hierarchy {

std::vector<crypto::Digest> digests_of(std::span<const wire::BatchPtr> batches) {
  std::vector<crypto::Digest> digests;
  digests.reserve(batches.size());
  for (const wire::BatchPtr& batch : batches) digests.push_back(batch->digest);
  return digests;
}

crypto::MerkleTree round_tree(std::span<const crypto::Digest> digests) {
  std::vector<crypto::Digest> leaves;
  leaves.reserve(digests.size());
  for (const crypto::Digest& digest : digests) leaves.push_back(crypto::merkle_leaf(digest.view()));
  return crypto::MerkleTree(std::move(leaves));
}

std::size_t fitting_round(std::span<const wire::BatchPtr> batches) {
  std::size_t count = 0;
  std::size_t bytes = 0;
  std::size_t updates = 0;
  for (const wire::BatchPtr& batch : batches) {
    bytes += batch->encoded.size();
    updates += batch->items.size();
    const bool fits = count < limits::kMaxRoundBatches && bytes <= limits::kMaxRoundBytes &&
                      updates <= limits::kMaxBatchItems;
    if (count > 0 && !fits) break;
    ++count;
  }
  return count;
}

wire::BatchPtr encode_round(std::span<const wire::BatchPtr> batches, proto::PrePrepare& said) {
  said.set_following(static_cast<std::uint32_t>(batches.size() - 1));
  if (batches.size() == 1) {
    said.set_digest(batches.front()->digest.str());
    return batches.front();
  }
  said.set_digest(round_tree(digests_of(batches)).root().str());
  std::vector<Bytes> encoded;
  encoded.reserve(batches.size());
  for (const wire::BatchPtr& batch : batches) encoded.push_back(batch->encoded);
  return wire::make_batch(std::move(encoded));
}

Status check_round_length(Sequence first, std::uint32_t following) {
  if (following >= limits::kMaxRoundBatches ||
      (following > 0 && first > limits::kMaxClaimedNumber)) {
    return bad_input("a round of impossible length");
  }
  return {};
}

Result<std::vector<wire::BatchPtr>> decode_round(const proto::PrePrepare& said,
                                                 const Bytes& attachment) {
  const Status length = check_round_length(said.sequence(), said.following());
  if (!length) return length.error();
  const auto outer = wire::decode_batch(attachment);
  if (!outer) return outer.error();
  if (said.following() == 0) {
    if ((*outer)->digest.view() == said.digest()) return std::vector{*outer};
    return bad_input("a batch that does not match its digest");
  }
  if ((*outer)->items.size() != std::size_t{said.following()} + 1) {
    return bad_input("a round with another number of batches");
  }
  std::vector<wire::BatchPtr> batches;
  for (const Bytes& encoded : (*outer)->items) {
    auto batch = wire::decode_batch(encoded);
    if (!batch) return batch.error();
    batches.push_back(std::move(*batch));
  }
  if (fitting_round(batches) < batches.size()) {
    return Error{ErrorCode::kTooLarge, "a round too large"};
  }
  if (round_tree(digests_of(batches)).root().view() != said.digest()) {
    return bad_input("a round that does not match its root");
  }
  return batches;
}

Bytes encode_round_path(const crypto::MerkleTree& tree, std::size_t index) {
  proto::RoundPath path;
  path.set_index(static_cast<std::uint32_t>(index));
  path.set_following(static_cast<std::uint32_t>(tree.size() - 1));
  for (const crypto::Digest& sibling : tree.path(index)) path.add_path(sibling.str());
  return path.SerializeAsString();
}

Result<proto::Prepare> vote_behind_path(const proto::Evidence& evidence, const Bytes& path) {
  const auto place = wire::read<proto::RoundPath>(path, "path of a round");
  if (!place) return place.error();
  if (place->following() == 0 || place->index() > evidence.sequence()) {
    return bad_input("a path of no round");
  }
  const Sequence first = evidence.sequence() - place->index();
  const Status length = check_round_length(first, place->following());
  if (!length) return length.error();
  std::vector<crypto::Digest> siblings;
  for (const Bytes& encoded : place->path()) {
    const auto sibling = crypto::Digest::from(encoded);
    if (!sibling) return bad_input("a path of no round");
    siblings.push_back(*sibling);
  }
  const auto root = crypto::merkle_root_from_path(crypto::merkle_leaf(evidence.digest()),
                                                  place->index(), place->following() + 1, siblings);
  if (!root) return bad_input("a path of no round");
  proto::Prepare vote;
  vote.set_global_view(evidence.global_view());
  vote.set_local_view(evidence.local_view());
  vote.set_sequence(first);
  vote.set_digest(root->str());
  vote.set_following(place->following());
  return vote;
}

}  // namespace steward::hierarchy
