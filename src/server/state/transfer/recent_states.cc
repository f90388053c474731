#include "server/state/transfer/recent_states.h"

namespace steward::state {
namespace {

std::uint64_t unshared_bytes(const Pages& pages, const Pages& next) {
  std::uint64_t bytes = 0;
  for (const auto& [group_key, group] : pages) {
    const auto same = next.find(group_key);
    if (same != next.end() && same->second == group) continue;
    for (const auto& [key, page] : group->pages) {
      const StoredPage* other = find_page(next, key);
      const bool is_shared = other != nullptr && other->content == page.content;
      bytes += sizeof(page) + (is_shared ? 0 : page.content->size());
    }
  }
  return bytes;
}

}  // namespace

void RecentStates::add(Sequence sequence, const Pages& pages, const Pages& next, Duration now) {
  if (!is_active_ || contains(sequence)) return;
  const std::uint64_t bytes = unshared_bytes(pages, next);
  states_[sequence] = {now + kLongest, bytes};
  bytes_ += bytes;
}

void RecentStates::trim(Duration now) {
  while (!states_.empty()) {
    const State& oldest = states_.begin()->second;
    if (now < oldest.until && states_.size() <= kMostStates && bytes_ <= kMostBytes) return;
    bytes_ -= oldest.bytes;
    states_.erase(states_.begin());
  }
}

}  // namespace steward::state
