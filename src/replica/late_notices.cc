#include "replica/late_notices.h"

#include <algorithm>

#include "common/probe.h"

namespace steward::replica {

void LateNotices::add(const site::UpdateKey& key, bool relayed) {
  Entry& entry = entries_.try_emplace(key, Entry{now_, now_, relayed}).first->second;
  entry.relayed = entry.relayed && relayed;
}

// The first tick may come at any time after the update, so it does not count as a whole period.
void LateNotices::executed(const site::UpdateKey& key) {
  const auto entry = entries_.extract(key);
  if (entry.empty()) return;
  const auto ticks = std::clamp<std::uint64_t>(now_ - entry.mapped().since, 1, kLongestPause);
  delay_.observe(static_cast<std::uint32_t>(ticks - 1));
}

void LateNotices::forget_if(const std::function<bool(const site::UpdateKey&)>& gone) {
  std::erase_if(entries_, [&gone](const auto& entry) { return gone(entry.first); });
}

bool LateNotices::take(const site::UpdateKey& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return true;
  Entry& entry = found->second;
  const std::uint64_t age = now_ - entry.since;
  if (age < delay_.periods() + (entry.relayed ? kRelayAfter : 0) || now_ < entry.pause_ends) {
    probe<"notice of a late update is put off">();
    return false;
  }
  entry.pause_ends = now_ + std::min<std::uint64_t>(2 * age, kLongestPause);
  return true;
}

bool LateNotices::relayed(const site::UpdateKey& key) const {
  const auto found = entries_.find(key);
  return found != entries_.end() && found->second.relayed;
}

}  // namespace steward::replica
