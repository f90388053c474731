// The client's side of own time, for a series of requests of which one is under way at a time:
// which time a request carries, and how long it is repeated after STOP_AWAITS_TIME
// (docs/protocols/time-and-scripts.md#the-senders-time). It reads no clock. Not thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/time.h"
#include "service/exchange/sender_clock.h"
#include "service/request/kv.pb.h"

namespace steward::kv {

class RequestTiming {
 public:
  // The sum of the pauses. Servers need 1 s to take the place of one that does not report its
  // clock.
  static constexpr Duration kPatience = 5s;

  // Writes the time into a request of which the first `commands` are sent. Returns how long to
  // pause before sending it.
  Duration stamp(Request& request, int commands, SenderClock& clock, UnixMs wall_clock);
  // Takes the response to it.
  void note(const Response& response);
  // The commands that were waiting have been answered, or have failed.
  void finish() { wait_ = {}; }

  // If so, the commands that are left must fail. `sender` is a noun for this process.
  bool has_given_up() const { return wait_.has_given_up; }
  std::string why(std::string_view sender) const;

 private:
  struct Wait {
    UnixMs deadline = 0;
    Duration paused{0};  // in all, including `next_pause`
    Duration next_pause{0};
    bool has_given_up = false;
  };

  UnixMs time_ = 0;  // of the last request
  std::uint64_t sender_ = 0;
  bool has_seen_correction_ = false;  // of the clock, since the last transaction with watched keys
  Wait wait_;
};

// A query may read a time that its process has stored while the query was under way. This raises
// the query's replies to TIME to `now`, the process's time at the arrival of the response.
void update_time_replies(const Request& query, UnixMs now, Response& response);

}  // namespace steward::kv
