#include "crypto/password_hash.h"

#include <sodium.h>

#include <array>

namespace steward::crypto {

Result<std::string> hash_password(BytesView password) {
  // Servers accept only these parameters (service/access/access_rule.h).
  constexpr unsigned kPasses = 2;
  constexpr std::size_t kMemoryBytes = 19 << 20;
  std::array<char, crypto_pwhash_STRBYTES> hash{};
  if (sodium_init() < 0 ||
      crypto_pwhash_str_alg(hash.data(), password.empty() ? "" : password.data(), password.size(),
                            kPasses, kMemoryBytes, crypto_pwhash_ALG_ARGON2ID13) != 0) {
    return Error{ErrorCode::kIo, "there is not enough memory to hash the password"};
  }
  return std::string(hash.data());
}

bool is_password_of(const std::string& hash, BytesView password) {
  return sodium_init() >= 0 &&
         crypto_pwhash_str_verify(hash.c_str(), password.empty() ? "" : password.data(),
                                  password.size()) == 0;
}

}  // namespace steward::crypto
