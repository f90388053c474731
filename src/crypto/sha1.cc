#include "crypto/sha1.h"

#include <openssl/sha.h>

#include "common/check.h"

namespace steward::crypto {

std::string sha1_hex(BytesView bytes) {
  Bytes digest(SHA_DIGEST_LENGTH, '\0');
  const bool is_made = SHA1(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                            reinterpret_cast<unsigned char*>(digest.data())) != nullptr;
  STEWARD_CHECK(is_made);
  return to_hex(digest);
}

}  // namespace steward::crypto
