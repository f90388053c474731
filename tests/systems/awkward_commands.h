// An endless sequence of Redis commands and scripts on which builds are likely to differ. They have
// numbers at the limits of their types, bytes above 127, ties in sorting, and unordered results.
// The sequence itself is the same in every build. That of a released cluster version must not
// change.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/features.h"

namespace steward::systems {

class AwkwardCommands {
 public:
  explicit AwkwardCommands(Rules rules) : rules_(rules) {}

  // Returns the command's name and then its arguments.
  std::vector<Bytes> next();

 private:
  std::size_t below(std::size_t limit);
  Bytes one_of(std::string_view words);
  Bytes run_of(std::string_view letters, std::size_t longest);
  Bytes stretched(const Bytes& text);
  Bytes real();
  Bytes argument(std::string_view word);

  Rules rules_;
  std::uint64_t state_ = 1;
};

}  // namespace steward::systems
