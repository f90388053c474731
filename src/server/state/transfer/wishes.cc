#include "server/state/transfer/wishes.h"

#include <iterator>

namespace steward::state {

void Wishes::note(ServerIndex from) {
  if (from >= near_) left_[from] = lasts_;
}

void Wishes::on_tick() {
  for (auto& [server, left] : left_) --left;
  std::erase_if(left_, [](const auto& entry) { return entry.second <= 0; });
}

bool Wishes::granted(ServerIndex from) const {
  if (from < near_) return true;
  ServerIndex first = near_;
  for (const Quorums& site : far_) {
    const ServerIndex end = first + site.peers;
    if (from < end) {
      const auto wishing = std::distance(left_.lower_bound(first), left_.lower_bound(end));
      return static_cast<std::uint32_t>(wishing) >= site.one_correct();
    }
    first = end;
  }
  return false;
}

}  // namespace steward::state
