// Measures for how long a server has made no progress: in executing updates, in answering its own
// clients, and in fetching a snapshot. The protocols report counts and have no clock. Not
// thread-safe.
#pragma once

#include <chrono>
#include <optional>

#include "common/time.h"
#include "wire/client.pb.h"

namespace steward::runtime {

class Standstill {
 public:
  using Clock = std::chrono::steady_clock;

  explicit Standstill(Clock::time_point start) : executed_at_(start) {}

  // To be told at least every second how the server stands.
  void look(const wire::StatusReply& status, Clock::time_point now);

  // As it was at the last look.
  void fill(wire::StatusReply& status) const;

 private:
  struct Clients {
    std::uint64_t asked = 0;
    std::uint64_t waits_ended = 0;
    Clock::time_point asked_at;
    std::optional<Clock::time_point> unanswered_since;
  };
  struct Transfer {
    std::uint64_t sequence = 0;  // that the server had executed when the transfer began
    std::uint64_t most_pages = 0;
    std::uint64_t bytes = 0;  // fetched by the last progress
    Clock::time_point moved_at;
    Clock::time_point seen_at;
  };

  void look_at_clients(const wire::StatusReply& status);
  void look_at_transfer(const wire::StatusReply& status);

  Clients clients_;
  std::optional<Transfer> transfer_;
  std::uint64_t executed_ = 0;
  Clock::time_point executed_at_;  // or the start
  bool waits_ = false;
  Clock::time_point waits_since_;
  Clock::time_point now_;
};

}  // namespace steward::runtime
