#include "runtime/lanes.h"

#include <algorithm>
#include <utility>

namespace steward::runtime {

void Lanes::add(const Bytes& lane, Task task) {
  const auto entry = lanes_.try_emplace(lane).first;
  if (entry->second.tasks.empty()) {
    entry->second.used = std::max(entry->second.used, level_);  // nobody saves up while idle
    waiting_.push_back(entry);
  }
  entry->second.tasks.push_back(std::move(task));
}

Lanes::Clock::time_point Lanes::due() const {
  auto first = Clock::time_point::max();
  for (const auto& entry : waiting_) first = std::min(first, entry->second.from);
  return first;
}

Lanes::Turn Lanes::take(Clock::time_point now) {
  const auto next = std::ranges::min_element(waiting_, {}, [now](const auto& entry) {
    return std::pair(entry->second.from > now, entry->second.used);
  });
  auto& [name, lane] = **next;
  level_ = lane.used = std::max(level_, lane.used);
  Turn turn{name, std::move(lane.tasks.front())};
  lane.tasks.pop_front();
  if (lane.tasks.empty()) waiting_.erase(next);
  return turn;
}

}  // namespace steward::runtime
