// GivenOutside remembers which batches this server has given to servers of other sites. It repeats
// a batch only after a pause, which doubles with each repeat and is short again after a long time
// without one. Nobody can therefore fill the links with old batches. After a repeat, the next one
// waits until the asker has shown that it hears this server, so an outage does not lengthen the
// pause. The class is not thread-safe.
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
  void tick(Sequence horizon, std::uint32_t ticks = 1);

  // It returns true if that server is to be sent a HearingCheck, at most once between two ticks.
  bool take_check(ServerId to);
  void on_heard_by(ServerId server) { given_[server].may_be_deaf = false; }

 private:
  struct Given {
    std::set<std::pair<Sequence, crypto::Digest>> batches;
    std::uint32_t since = 0;  // ticks
    std::uint32_t pause = kFirstPause;
    bool may_be_deaf = false;
    bool is_checked = false;  // since the last tick
  };
  std::map<ServerId, Given> given_;
};

}  // namespace steward::hierarchy
