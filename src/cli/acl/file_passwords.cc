#include "cli/acl/file_passwords.h"

#include <algorithm>

#include "crypto/password_hash.h"
#include "service/access/access_rule.h"

namespace steward::cli {

Status FilePasswords::apply(BytesView word) {
  const bool adds = word.find_first_of(">#") == 0;
  const bool is_text = word.find_first_of("><") == 0;
  const BytesView given = word.substr(1);
  if (!adds && !saved_.empty()) {
    return bad_input("no password can be removed after an Argon2id hash: delete its word instead");
  }
  if (adds && !is_text && !kv::credential_of(given).empty()) {
    saved_.emplace_back(given);
    return {};
  }
  const auto digest =
      is_text ? crypto::sha256(given) : crypto::Digest::from(from_hex(given).value_or(""));
  if (!digest) {
    return bad_input(
        "a hash has 64 hexadecimal digits, or comes from `steward acl save`. To begin a comment "
        "here, put a space after the #");
  }
  const auto known = std::ranges::find(of_redis_, *digest, &Password::digest);
  if (!adds) {
    if (known == of_redis_.end()) return bad_input("the line has not added this password before");
    of_redis_.erase(known);
    return {};
  }
  Password& password = known == of_redis_.end() ? of_redis_.emplace_back() : *known;
  password.digest = *digest;
  if (is_text) password.text = given;
  return {};
}

Result<std::vector<Bytes>> FilePasswords::hashes(const kv::AccessRule& before) const {
  std::vector<Bytes> hashes = saved_;
  for (const Password& password : of_redis_) {
    const auto known = std::ranges::find_if(before.passwords(), [&password](const Bytes& hash) {
      if (kv::credential_of(hash).empty()) return false;
      return password.text ? crypto::is_password_of(hash, *password.text)
                           : crypto::is_imported_from(hash, password.digest);
    });
    if (known != before.passwords().end()) {
      hashes.push_back(*known);
      continue;
    }
    const auto hash = password.text ? crypto::hash_password(*password.text)
                                    : crypto::import_password_digest(password.digest);
    if (!hash) return hash.error();
    hashes.push_back(*hash);
  }
  return hashes;
}

Bytes FilePasswords::identity() const {
  Bytes identity;
  for (const Bytes& hash : saved_) append_framed(identity, "$" + hash);
  for (const Password& password : of_redis_) {
    append_framed(identity, (password.text ? ">" : "#") + password.digest.str());
  }
  return identity;
}

}  // namespace steward::cli
