// Bounds the bytes of a state transfer that one server has in flight from one other site
// (docs/protocols/catch-up.md#sharing-the-links). The window grows while answers take little longer
// than the quickest one did, and shrinks when they take longer. The transfer thus uses what other
// traffic leaves of the link, and keeps its queue short. Not thread-safe.
#pragma once

#include <cstdint>

#include "common/time.h"

namespace steward::state {

class LinkWindow {
 public:
  // A source fills a short answer with guesses, so a smaller window makes pauses instead.
  static constexpr std::uint64_t kLeastRequestBytes = 32 << 10;

  // `askers` servers of this site share the link, and `sources` of the other site answer.
  // `rate_bytes_per_s` is 0 if the cluster file does not say.
  LinkWindow(std::uint32_t askers, std::uint32_t sources, std::uint64_t rate_bytes_per_s);

  // How many bytes a new request should ask for; 0: it has to wait.
  std::uint64_t room(Duration now) const;
  // After this time, the answer to a request for so many bytes is late.
  Duration patience(std::uint64_t bytes) const;

  // Each request ends in one of three ways, unless `forget_requests` is called.
  void on_request(std::uint64_t bytes);
  void on_refused(std::uint64_t bytes);
  void on_late(std::uint64_t bytes);
  struct Answer {
    std::uint64_t asked_bytes = 0;
    std::uint64_t useful_bytes = 0;
    Duration latency{0};
  };
  // The best link keeps this server's share of a quarter of its rate, however busy it is.
  void on_answer(const Answer& answer, bool is_best_link, Duration now);
  void forget_requests() { in_flight_ = 0; }
  // Notes the time of any answer, also of one to a request that the window has not counted.
  void on_round_trip(Duration latency);

  std::uint64_t bytes() const { return static_cast<std::uint64_t>(window_); }
  Duration latency() const { return latency_; }   // of the last answer
  double bytes_per_s() const { return useful_; }  // that the window has lately brought

 private:
  const double askers_;
  const double sources_;
  const double rate_;
  double window_;
  std::uint64_t in_flight_ = 0;
  Duration round_trip_;  // the shortest so far
  Duration latency_;
  Duration paused_until_{0};
  double useful_ = 0;
};

}  // namespace steward::state
