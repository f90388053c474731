#include "crypto/password_hash.h"

#include <sodium.h>

#include <array>

namespace steward::crypto {
namespace {

bool is_argon2_of(const std::string& hash, BytesView input) {
  const char* bytes = input.empty() ? "" : input.data();
  return sodium_init() >= 0 && crypto_pwhash_str_verify(hash.c_str(), bytes, input.size()) == 0;
}

}  // namespace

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

Result<std::string> import_password_digest(const Digest& digest) {
  auto hash = hash_password(digest.view());
  if (hash) *hash += kImportedHashSuffix;
  return hash;
}

bool is_password_of(const std::string& hash, BytesView password) {
  return hash.ends_with(kImportedHashSuffix) ? is_imported_from(hash, sha256(password))
                                             : is_argon2_of(hash, password);
}

bool is_imported_from(const std::string& hash, const Digest& digest) {
  return hash.ends_with(kImportedHashSuffix) &&
         is_argon2_of(hash.substr(0, hash.size() - kImportedHashSuffix.size()), digest.view());
}

}  // namespace steward::crypto
