// Virtual time: what is to happen, in order of time and, at equal times, of being asked for.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "common/time.h"

namespace steward::sim {

// The messages in the chain of causes that has led from a client's request to an
// event. If several messages enable a step, the last one to arrive is its cause.
struct Hops {
  std::uint64_t request = 0;  // tells apart the requests of a run
  std::uint32_t wide = 0;     // from one place to another
  std::uint32_t local = 0;    // within a place: a proposal, vote or signature share
  std::uint32_t relays = 0;   // within a place: only passed on
};

class EventQueue {
 public:
  using Action = std::function<void()>;
  struct EventId {
    Duration when{0};
    std::uint64_t number = 0;
    std::uint32_t slot = 0;
  };

  // Since the start of the run.
  Duration now() const { return now_; }

  EventId at(Duration when, Action action);  // not in the past
  EventId after(Duration delay, Action action) { return at(now_ + delay, std::move(action)); }
  void cancel(const EventId& event);  // no effect once it has run

  // Runs everything due up to `end`, which is the time afterwards.
  void run_until(Duration end);
  // `guard` may throw to end run_until(). An empty one removes the last.
  void before_each(Action guard) { guard_ = std::move(guard); }

  // Of the running event. The events that it asks for inherit them.
  Hops hops() const { return hops_; }
  void set_hops(Hops hops) { hops_ = hops; }

  std::uint64_t executed() const { return executed_; }
  std::size_t size() const { return slots_.size() - free_slots_.size(); }

 private:
  struct Slot {
    std::uint64_t number = 0;  // 0 while it is free
    Action action;
    Hops hops;
  };

  bool is_pending(const EventId& event) const;
  Action release(std::uint32_t slot);

  Duration now_{0};
  Hops hops_;
  Action guard_;
  std::uint64_t last_number_ = 0;
  std::uint64_t executed_ = 0;
  std::vector<EventId> heap_;  // It still holds cancelled events.
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_slots_;
};

}  // namespace steward::sim
