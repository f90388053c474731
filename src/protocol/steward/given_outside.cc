#include "protocol/steward/given_outside.h"

#include <algorithm>

namespace steward::hierarchy {

bool GivenOutside::take(ServerId to, Sequence n, const crypto::Digest& digest) {
  Given& given = given_[to];
  if (given.batches.emplace(n, digest).second) return true;
  if (given.since < given.pause) return false;
  const bool often = given.since < 2 * kLongestPause;
  given.pause = often ? std::min(2 * given.pause, kLongestPause) : kFirstPause;
  given.since = 0;
  given.batches = {{n, digest}};
  return true;
}

void GivenOutside::tick(Sequence horizon) {
  for (auto& [server, given] : given_) {
    ++given.since;
    given.batches.erase(given.batches.begin(), given.batches.lower_bound({horizon + 1, {}}));
  }
}

}  // namespace steward::hierarchy
