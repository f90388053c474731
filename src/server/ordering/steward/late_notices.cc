#include "server/ordering/steward/late_notices.h"

#include <algorithm>

#include "common/probe.h"

namespace steward::ordering {

void LateNotices::add(const site::UpdateKey& key, bool relayed) {
  Entry& entry = entries_.try_emplace(key, Entry{now_, now_, relayed}).first->second;
  entry.relayed = entry.relayed && relayed;
}

void LateNotices::forget_if(const std::function<bool(const site::UpdateKey&)>& gone) {
  std::erase_if(entries_, [&gone](const auto& entry) { return gone(entry.first); });
}

bool LateNotices::take(const site::UpdateKey& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return true;
  Entry& entry = found->second;
  const std::uint64_t age = now_ - entry.since;
  if ((entry.relayed && age <= kRelayAfter) || now_ < entry.pause_ends) {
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

}  // namespace steward::ordering
