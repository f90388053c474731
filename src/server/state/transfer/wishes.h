// Does another site want the state that its servers ask for? A site that was away does, and all of
// its correct servers ask. So it is given nothing before so many of them have asked lately that one
// of them is correct: liars alone cannot have the links between sites filled. For each site it also
// knows the one state that so many wish for, which the source keeps. Pure; not thread-safe.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/quorum.h"
#include "common/time.h"

namespace steward::state {

class Wishes {
 public:
  // A site's state stays wanted for so long after its wishes, which covers a power cut there.
  static constexpr Duration kWantedFor{90'000'000};

  // Of servers that are numbered through `near` ones, who may have what they ask for, and then
  // those of each other site. `lasts`: a wish, in ticks.
  Wishes(std::uint32_t near, std::vector<Quorums> far, std::int64_t lasts)
      : near_(near), far_(std::move(far)), lasts_(lasts) {}

  void note(ServerIndex from);
  // The server says which state it fetches. This includes `note`.
  void note_wish(ServerIndex from, Sequence sequence, Duration now);
  void on_tick();
  bool empty() const { return left_.empty(); }
  bool stands(ServerIndex from) const { return from < near_ || left_.contains(from); }
  bool granted(ServerIndex from) const;
  std::set<Sequence> wanted(Duration now) const;  // at most one for each other site

 private:
  struct Wanted {
    Sequence sequence = 0;
    Duration until{0};
  };

  const std::uint32_t near_;
  const std::vector<Quorums> far_;
  const std::int64_t lasts_;
  std::map<ServerIndex, std::int64_t> left_;  // ticks
  std::map<ServerIndex, Sequence> wished_;    // by those in `left_`
  std::map<ServerIndex, Wanted> wanted_;      // by the first server of the site
};

}  // namespace steward::state
