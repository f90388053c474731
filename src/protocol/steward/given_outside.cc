#include "protocol/steward/given_outside.h"

#include <algorithm>

namespace steward::hierarchy {

bool GivenOutside::take(ServerId to, Sequence n, const crypto::Digest& digest) {
  Given& given = given_[to];
  if (given.batches.emplace(n, digest).second) return true;
  if (given.since < given.pause || given.may_be_deaf) return false;
  given.may_be_deaf = true;
  const bool often = given.since < 2 * kLongestPause;
  given.pause = often ? std::min(2 * given.pause, kLongestPause) : kFirstPause;
  given.since = 0;
  given.batches = {{n, digest}};
  return true;
}

bool GivenOutside::take_check(ServerId to) {
  Given& given = given_[to];
  return given.may_be_deaf && !std::exchange(given.is_checked, true);
}

void GivenOutside::tick(Sequence horizon, std::uint32_t ticks) {
  for (auto& [server, given] : given_) {
    given.since += ticks;
    given.is_checked = false;
    given.batches.erase(given.batches.begin(), given.batches.lower_bound({horizon + 1, {}}));
  }
}

}  // namespace steward::hierarchy
