// Makes sure that a write whose outcome was unknown cannot take effect later. Every write of an
// import watches one key, and renewing the fence changes that key. The key also tells the next
// import that there may be unfinished collections.
#pragma once

#include <cstdint>
#include <string>

#include "cli/import/target.h"

namespace steward::cli::importing {

// An import gives up after so many failures without progress.
inline constexpr int kMostAttempts = 3;

class Fence {
 public:
  explicit Fence(Target& target);  // `target` outlives it.

  // Voids the outstanding writes of this and all earlier imports, and deletes their unfinished
  // collections. It fails if a later import has taken over.
  Status renew();
  // It does the same as renew(), and deletes the key.
  Status remove();
  // Says whether this import may have unfinished collections.
  void set_building(bool is_building) { needs_sweep_ = is_building; }

  const Bytes& watch() const { return watch_; }
  Bytes fresh_name();

 private:
  Status try_renew();
  Status sweep();

  Target& target_;
  const std::string run_;  // It is random, and is the value of the key.
  Bytes watch_;            // It is empty unless the key is known to have had that value.
  std::uint64_t names_ = 0;
  bool has_owned_ = false;
  bool needs_sweep_ = false;
};

}  // namespace steward::cli::importing
