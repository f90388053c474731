// The epochs of a cluster, from its first configuration on. Each link is verified against the
// epoch before it, so links may come from anybody. A chain only grows. Copies are cheap, and share
// their epochs.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/result.h"
#include "protocol/epochs/epoch.h"

namespace steward::epochs {

// A change of the current epoch that at least one operator has signed.
struct Proposal {
  wire::SignedChange signed_change;
  std::uint64_t serial = 0;
  EpochPtr next;  // It has no id yet.
  std::set<Bytes> absent;
  bool is_approved = false;       // by enough operators
  bool has_other_absent = false;  // than the signed change lists

  const Bytes& encoded() const { return signed_change.change(); }
};

// Where a server listens, and which keys it knows.
struct Seat {
  EpochPtr epoch;
  ServerId id;
  bool is_current = false;  // Otherwise the server has yet to join, or has been removed.
};

class Chain {
 public:
  using DecodeKey =
      std::function<Result<crypto::SitePublicKeyPtr>(const std::string& scheme, BytesView key)>;

  // Only the simulator, whose keys are not real, gives `decode_key`.
  Chain(ClusterConfig first, std::shared_ptr<const crypto::KeyDirectory> keys,
        DecodeKey decode_key = {});

  const std::vector<EpochPtr>& epochs() const { return epochs_; }
  const Epoch& current() const { return *epochs_.back(); }
  const Bytes& cluster_id() const { return cluster_id_; }
  std::set<Bytes> all_members() const;  // of every epoch
  // Nullopt if neither an epoch nor `proposal` has this member.
  std::optional<Seat> seat_of(BytesView key, const std::optional<Proposal>& proposal = {}) const;

  // Checks the form and the signatures. protocol/epochs/safety.h says whether the change is safe.
  Result<Proposal> read(const wire::SignedChange& signed_change) const;
  // Changes nothing if it fails.
  Status append(const wire::EpochLink& link);

  // A party asks with the first, is answered with the second, and passes that to the third, which
  // returns whether the chain has grown. A long chain takes several rounds.
  wire::EpochRequest request() const;
  wire::EpochReply answer(const wire::EpochRequest& request) const;
  bool take(const wire::EpochReply& reply);

  // The content of a chain file. Reading it appends the links that are new.
  Bytes to_file() const;
  Status take_file(BytesView content);

 private:
  Result<Epoch> decode(const wire::Configuration& listed) const;
  Result<crypto::SiteKeys> decode(const wire::KeysOfSite& listed, const SiteConfig& site) const;

  DecodeKey decode_key_;
  Bytes cluster_id_;
  std::vector<EpochPtr> epochs_;
};

// The cluster file of the last link in a chain file, of which nothing is verified.
std::optional<ClusterConfig> peek_at_config(BytesView chain_file);

}  // namespace steward::epochs
