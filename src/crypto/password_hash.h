// Salted Argon2id hashes of users' passwords, as PHC strings. Each call takes 19 MiB and tens of
// milliseconds. Thread-safe.
#pragma once

#include <string>

#include "common/bytes.h"
#include "common/result.h"

namespace steward::crypto {

// It fails only for lack of memory.
Result<std::string> hash_password(BytesView password);

// The hash names its own cost, so the caller has to check one that it does not trust.
bool is_password_of(const std::string& hash, BytesView password);

}  // namespace steward::crypto
