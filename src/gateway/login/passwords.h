// The passwords of the Redis port: the lines of a file, each as good as the other, so that a new
// one can be handed out before the old one goes. Blank lines and lines that start with '#' are
// skipped. A backslash before such a line makes it a password. Only digests are kept.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/result.h"
#include "crypto/sha256.h"

namespace steward::gateway {

class Passwords {
 public:
  // What a file without a password causes.
  enum class IfEmpty : std::uint8_t { kFail, kWarn };

  // Refuses a file that others may read, as for other secrets.
  static Result<Passwords> read(const std::string& path, IfEmpty if_empty = IfEmpty::kFail);
  static Result<Passwords> parse(BytesView text, const std::string& source_name,
                                 IfEmpty if_empty = IfEmpty::kFail);

  // Takes as long for a password that is nearly right as for any other.
  bool accept(BytesView password) const { return has(crypto::sha256(password)); }
  bool has(const crypto::Digest& given) const;
  std::size_t size() const { return size_; }

  // About lines that are probably not what was meant. They quote no password.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  // `place` names the line in messages.
  Status add_line(BytesView line, const std::string& place);

  std::size_t size_ = 0;
  std::vector<crypto::Digest> digests_;
  std::vector<std::string> warnings_;
};

}  // namespace steward::gateway
