// Which batches servers of other sites were given, each by this server: one batch once, and the
// same again only after a pause, in case it was lost on its way. The pause doubles each time that
// it was of use, and is short again after a long time without that. So nobody can have the links
// between sites filled with what was ordered long ago. Pure; not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "common/ids.h"
#include "crypto/sha256.h"

namespace steward::hierarchy {

class GivenOutside {
 public:
  static constexpr std::uint32_t kFirstPause = 10;  // ticks
  static constexpr std::uint32_t kLongestPause = 640;

  // May it be given now? Then it counts as given.
  bool take(ServerId to, Sequence n, const crypto::Digest& digest);
  // `horizon`: nothing up to there is given any more.
  void tick(Sequence horizon);

 private:
  struct Given {
    std::set<std::pair<Sequence, crypto::Digest>> batches;
    std::uint32_t since = 0;  // ticks
    std::uint32_t pause = kFirstPause;
  };
  std::map<ServerId, Given> given_;
};

}  // namespace steward::hierarchy
