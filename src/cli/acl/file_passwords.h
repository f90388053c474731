// The passwords that one line of an ACL file gives a user. Reading them is fast, and hashing them
// is slow. No error contains a password or a hash.
#pragma once

#include <optional>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"
#include "crypto/sha256.h"
#include "service/access/access.pb.h"

namespace steward::cli {

class FilePasswords {
 public:
  // The word begins with one of the characters "><#!".
  Status apply(BytesView word);
  std::size_t size() const { return saved_.size() + of_redis_.size(); }
  std::size_t count_to_hash() const { return of_redis_.size(); }

  // Returns the hashes for the servers. A password that `before` has already keeps its hash, so
  // that its logins stay valid.
  Result<std::vector<Bytes>> hashes(const kv::AccessRule& before) const;

  // Two lines have the same one only if they give the same passwords in the same way. Guesses
  // against it are cheap, so it must stay in memory.
  Bytes identity() const;

 private:
  // Redis identifies a password by its digest, whichever way a word gives it.
  struct Password {
    crypto::Digest digest;
    std::optional<Bytes> text;
  };

  std::vector<Bytes> saved_;  // These are hashes as `steward acl save` writes them.
  std::vector<Password> of_redis_;
};

}  // namespace steward::cli
