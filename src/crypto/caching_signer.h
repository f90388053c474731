// Remembers the latest signatures of a signer, so that a repeated message costs only a hash
// (docs/protocols/clients.md#slow-servers). Signatures are deterministic, so the results are those
// of the signer itself. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "crypto/sha256.h"
#include "crypto/signature.h"

namespace steward::crypto {

class CachingSigner final : public Signer {
 public:
  // An answer to a Status repeats at most two votes for each of 64 batches. This many signatures
  // leave ample room for other messages in between, and take less than 1 MiB.
  static constexpr std::size_t kCapacity = 2048;

  explicit CachingSigner(std::shared_ptr<const Signer> signer) : signer_(std::move(signer)) {}

  Bytes public_key() const override { return signer_->public_key(); }
  Bytes sign(BytesView message) const override;
  // Returns how many signatures it has had to compute.
  std::uint64_t computed() const;

 private:
  const std::shared_ptr<const Signer> signer_;
  mutable std::mutex mutex_;  // guards what follows
  mutable std::map<Digest, Bytes> signatures_;
  mutable std::deque<Digest> oldest_first_;
  mutable std::uint64_t computed_ = 0;
};

}  // namespace steward::crypto
