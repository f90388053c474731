#include "protocol/site/update_window.h"

#include <vector>

namespace steward::site {

bool UpdateWindow::take(const UpdateKey& key, std::size_t bytes) {
  std::size_t& own = own_[key.client];
  const bool fits_own = own + bytes <= kOwnBytes;
  // Full or not, for all sizes alike: were only the large refused, they would always come last.
  const bool fits_shared = !closed_ && !brake_holds_ && shared_ < limit_;
  const bool room = !rests(key.client) && (fits_own || fits_shared);
  if (!room && now_ - held_since_.try_emplace(key, now_).first->second < patience_) return false;
  forget(key);
  taken_.emplace(key, Taken{bytes, fits_own});
  (fits_own ? own : shared_) += bytes;
  return true;
}

void UpdateWindow::count(const UpdateKey& key, std::size_t bytes) {
  std::size_t& own = own_[key.client];
  const bool fits_own = own + bytes <= kOwnBytes;
  if (taken_.emplace(key, Taken{bytes, fits_own}).second) (fits_own ? own : shared_) += bytes;
}

bool UpdateWindow::may_lack_room(const Bytes& client, std::size_t bytes) const {
  if (!closed_ && !is_braked_ && shared_ < limit_ / 4 * 3) return false;
  const auto own = own_.find(client);
  return (own == own_.end() ? 0 : own->second) + bytes > kOwnBytes / 2;
}

void UpdateWindow::forget(const UpdateKey& key) {
  held_since_.erase(key);
  const auto taken = taken_.find(key);
  if (taken == taken_.end()) return;
  (taken->second.own ? own_[key.client] : shared_) -= taken->second.bytes;
  taken_.erase(taken);
}

void UpdateWindow::forget_if(const std::function<bool(const UpdateKey&)>& gone) {
  // One that was pushed out of a full queue may be brought again, and has waited meanwhile.
  std::erase_if(held_since_, [&](const auto& entry) {
    return now_ - entry.second > 2 * patience_ && gone(entry.first);
  });
  std::vector<UpdateKey> keys;
  for (const auto& [key, taken] : taken_) {
    if (gone(key)) keys.push_back(key);
  }
  for (const UpdateKey& key : keys) forget(key);
}

void UpdateWindow::new_leader() {
  held_since_.clear();
  forget_if([](const UpdateKey&) { return true; });
}

}  // namespace steward::site
