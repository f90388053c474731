#include "crypto/site_key.h"

#include <algorithm>

#include "crypto/sha256.h"

namespace steward::crypto {

Bytes dealing_of(const SitePublicKey& key) {
  constexpr std::size_t kBytes = 8;  // against mishaps: who names another dealing is merely silent
  return key.epoch() == 0 ? Bytes() : sha256(key.encoded()).str().substr(0, kBytes);
}

std::vector<ServerIndex> SitePublicKey::wrong_shares(BytesView message,
                                                     std::span<const SignatureShare> shares) const {
  std::vector<ServerIndex> wrong;
  for (const SignatureShare& share : shares) {
    if (!verify_share(message, share)) wrong.push_back(share.signer);
  }
  std::sort(wrong.begin(), wrong.end());
  wrong.erase(std::unique(wrong.begin(), wrong.end()), wrong.end());
  return wrong;
}

}  // namespace steward::crypto
