// Sockets that have no thread of their own. They make progress while a thread polls them.
#pragma once

#include <chrono>

namespace steward::net {

class Pollable {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  static constexpr Deadline kNoWait = Deadline::min();

  // It sends and receives for a fraction of a millisecond, and returns whether more is ready. It
  // first waits for an event or for output, at most until a millisecond after `wait_until`. Any
  // thread may call it, one at a time.
  virtual bool poll(Deadline wait_until) = 0;

  // Any thread. It returns whether something has been sent that waits for the next poll.
  virtual bool has_output() const = 0;

  // Any thread. A poll that waits returns, and so do all later ones.
  virtual void stop_polling() = 0;

 protected:
  ~Pollable() = default;
};

}  // namespace steward::net
