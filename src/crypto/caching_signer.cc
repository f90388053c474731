#include "crypto/caching_signer.h"

#include "common/probe.h"

namespace steward::crypto {

Bytes CachingSigner::sign(BytesView message) const {
  const Digest digest = sha256(message);
  std::unique_lock lock(mutex_);
  if (const auto known = signatures_.find(digest); known != signatures_.end()) {
    probe<"repeated message reuses its signature">();
    return known->second;
  }
  lock.unlock();
  Bytes signature = signer_->sign(message);
  lock.lock();
  ++computed_;
  if (signatures_.emplace(digest, signature).second) oldest_first_.push_back(digest);
  if (oldest_first_.size() > kCapacity) {
    signatures_.erase(oldest_first_.front());
    oldest_first_.pop_front();
  }
  return signature;
}

std::uint64_t CachingSigner::computed() const {
  const std::lock_guard lock(mutex_);
  return computed_;
}

}  // namespace steward::crypto
