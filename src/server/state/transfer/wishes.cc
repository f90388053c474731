#include "server/state/transfer/wishes.h"

#include <algorithm>
#include <iterator>

namespace steward::state {

void Wishes::note(ServerIndex from) {
  if (from >= near_) left_[from] = lasts_;
}

// Another state replaces the wanted one only if more servers wish for it, of which one is correct.
void Wishes::note_wish(ServerIndex from, Sequence sequence, Duration now) {
  if (from < near_) return;
  note(from);
  wished_[from] = sequence;
  ServerIndex first = near_;
  auto site = far_.begin();
  for (; site != far_.end() && from >= first + site->peers; ++site) first += site->peers;
  if (site == far_.end()) return;
  const auto votes = [&](Sequence one) {
    return static_cast<std::uint32_t>(
        std::count_if(wished_.lower_bound(first), wished_.lower_bound(first + site->peers),
                      [one](const auto& entry) { return entry.second == one; }));
  };
  if (votes(sequence) < site->one_correct()) return;
  Wanted& wanted = wanted_[first];
  if (sequence == wanted.sequence || votes(sequence) > votes(wanted.sequence)) {
    wanted = {sequence, now + kWantedFor};
  }
}

std::set<Sequence> Wishes::wanted(Duration now) const {
  std::set<Sequence> states;
  for (const auto& [site, one] : wanted_) {
    if (now < one.until) states.insert(one.sequence);
  }
  return states;
}

void Wishes::on_tick() {
  for (auto& [server, left] : left_) --left;
  std::erase_if(left_, [](const auto& entry) { return entry.second <= 0; });
  std::erase_if(wished_, [this](const auto& entry) { return !left_.contains(entry.first); });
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
