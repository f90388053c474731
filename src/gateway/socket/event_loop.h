// The gateway's event loop. A read waits twice at the gateway, and waking a processor that has gone
// to sleep can take longer than the read itself. While events follow each other closely, the loop
// therefore polls for a moment before it sleeps, and lets any other thread go first meanwhile.
#pragma once

#include "common/time.h"

namespace boost::asio {
class io_context;
}

namespace steward::gateway {

// Decides whether a wait begins with polling. It reads no clock.
class BusyPolling {
 public:
  static constexpr Duration kLongest = 200us;
  // Polling begins after so many short waits in a row. The answers to one write are fewer.
  static constexpr int kShortWaits = 8;

  // It returns the time until which a wait that begins now should poll.
  Duration poll_until(Duration now) const;
  // The loop has offered its processor to others, and has got it back now.
  void yielded(Duration begun, Duration now);
  void waited(Duration length);

 private:
  int short_waits_ = 0;  // in a row, up to kShortWaits
  Duration paused_until_{0};
};

// It does what `context.run()` does.
void run_event_loop(boost::asio::io_context& context);

}  // namespace steward::gateway
