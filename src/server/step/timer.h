// One timer of a part of a server, which knows whether it is running. Not thread-safe.
#pragma once

#include <cstdint>

#include "server/step/outbox.h"

namespace steward::step {

class Timer {
 public:
  // `box` outlives this object.
  Timer(TimerClass timer_class, Outbox& box) : id_(timer_id(timer_class)), box_(box) {}

  bool is_running() const { return is_running_; }

  // Leaves a running timer as it is.
  void start(Duration after) {
    if (!is_running_) restart(after);
  }
  void restart(Duration after) {
    is_running_ = true;
    box_.set_timer(id_, after);
  }
  // The owner calls this when the timer has fired.
  void on_fired() { is_running_ = false; }

 private:
  const TimerId id_;
  Outbox& box_;
  bool is_running_ = false;
};

// The parts of a TimerId.
struct TimerName {
  TimerClass timer_class;
  std::uint64_t number = 0;

  static TimerName of(TimerId id) {
    return {static_cast<TimerClass>(id >> 56), id & ((1ULL << 56) - 1)};
  }
  TimerId id() const { return timer_id(timer_class, number); }
};

}  // namespace steward::step
