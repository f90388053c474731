// Does another site want the state that its servers ask for? A site that was away does, and all of
// its correct servers ask. So it is given nothing before so many of them have asked lately that one
// of them is correct: liars alone cannot have the links between sites filled. Pure; not
// thread-safe.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/quorum.h"

namespace steward::state {

class Wishes {
 public:
  // Of servers that are numbered through `near` ones, who may have what they ask for, and then
  // those of each other site. `lasts`: a wish, in ticks.
  Wishes(std::uint32_t near, std::vector<Quorums> far, std::int64_t lasts)
      : near_(near), far_(std::move(far)), lasts_(lasts) {}

  void note(ServerIndex from);
  void on_tick();
  bool empty() const { return left_.empty(); }
  bool stands(ServerIndex from) const { return from < near_ || left_.contains(from); }
  bool granted(ServerIndex from) const;

 private:
  const std::uint32_t near_;
  const std::vector<Quorums> far_;
  const std::int64_t lasts_;
  std::map<ServerIndex, std::int64_t> left_;  // ticks
};

}  // namespace steward::state
