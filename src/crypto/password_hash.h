// Salted Argon2id hashes of users' passwords, as PHC strings. Each call takes 19 MiB and tens of
// milliseconds. Thread-safe.
#pragma once

#include <string>

#include "common/bytes.h"
#include "common/result.h"
#include "crypto/sha256.h"

namespace steward::crypto {

// Redis keeps only the SHA-256 digest of a password. An imported hash is the Argon2id hash of that
// digest, followed by this suffix.
inline constexpr BytesView kImportedHashSuffix = "$sha256";

// These fail only for lack of memory.
Result<std::string> hash_password(BytesView password);
Result<std::string> import_password_digest(const Digest& digest);

// The hash names its own cost, so the caller has to check one that it does not trust.
bool is_password_of(const std::string& hash, BytesView password);
bool is_imported_from(const std::string& hash, const Digest& digest);

}  // namespace steward::crypto
