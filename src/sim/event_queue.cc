#include "sim/event_queue.h"

#include <algorithm>
#include <utility>

#include "common/check.h"

namespace steward::sim {
namespace {

constexpr std::size_t kCancelledSlack = 256;

constexpr auto kIsLater = [](const EventQueue::EventId& a, const EventQueue::EventId& b) {
  return a.when != b.when ? a.when > b.when : a.number > b.number;
};

}  // namespace

EventQueue::EventId EventQueue::at(Duration when, Action action) {
  STEWARD_CHECK(when >= now_);
  if (free_slots_.empty()) {
    free_slots_.push_back(static_cast<std::uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const EventId id{when, ++last_number_, free_slots_.back()};
  free_slots_.pop_back();
  slots_[id.slot] = {id.number, std::move(action), hops_};
  heap_.push_back(id);
  std::push_heap(heap_.begin(), heap_.end(), kIsLater);
  return id;
}

bool EventQueue::is_pending(const EventId& event) const {
  return event.number != 0 && slots_[event.slot].number == event.number;
}

EventQueue::Action EventQueue::release(std::uint32_t slot) {
  free_slots_.push_back(slot);
  slots_[slot].number = 0;
  return std::exchange(slots_[slot].action, nullptr);
}

// Most timers are cancelled long before they are due, and would pile up.
void EventQueue::cancel(const EventId& event) {
  if (!is_pending(event)) return;
  release(event.slot);
  if (heap_.size() <= 2 * size() + kCancelledSlack) return;
  std::erase_if(heap_, [this](const EventId& one) { return !is_pending(one); });
  std::make_heap(heap_.begin(), heap_.end(), kIsLater);
}

void EventQueue::run_until(Duration end) {
  while (!heap_.empty() && heap_.front().when <= end) {
    if (guard_) guard_();
    std::pop_heap(heap_.begin(), heap_.end(), kIsLater);
    const EventId event = heap_.back();
    heap_.pop_back();
    if (!is_pending(event)) continue;
    now_ = event.when;
    hops_ = slots_[event.slot].hops;
    ++executed_;
    release(event.slot)();
  }
  now_ = end;
}

}  // namespace steward::sim
