// Measures the recovery of a server and of its site, for `steward status`: for how long they have
// not voted, whether their catch-up advances, and when the backlog will be executed. The protocols
// report only positions, because they have no clock. The class is not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "common/time.h"
#include "wire/client.pb.h"

namespace steward::runtime {

class RecoveryClock {
 public:
  using Clock = std::chrono::steady_clock;

  // The owner calls this about once a second.
  void look(const wire::StatusReply& status, Clock::time_point now);
  // Adds the gauges of server/runtime/counters.h, as they were at the last look.
  void fill(wire::StatusReply& status) const;
  Duration not_voting() const { return std::chrono::milliseconds(ms_since(silent_since_)); }

 private:
  enum class Phase { kCaughtUp, kFetching, kExecuting };

  static Phase phase_of(const wire::StatusReply& status);
  void look_at_votes(const wire::StatusReply& status);
  void look_at_catch_up(const wire::StatusReply& status);
  std::uint64_t ms_since(Clock::time_point then) const;
  std::uint64_t backlog_left_ms() const;

  Clock::time_point now_;
  std::string silence_;  // why the server or its site does not vote
  Clock::time_point silent_since_;

  Phase phase_ = Phase::kCaughtUp;
  Clock::time_point phase_began_;
  Clock::time_point advanced_at_;
  std::uint64_t fetched_bytes_ = 0;
  // These count the batches that the site has yet to execute.
  std::uint64_t first_left_ = 0;
  std::uint64_t least_left_ = 0;
  std::uint64_t left_ = 0;
};

}  // namespace steward::runtime
