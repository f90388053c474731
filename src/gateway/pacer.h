// Shares the cluster's time between light clients and heavy requests. Going first is not enough for
// a light one: a heavy request that has left occupies the servers for many times as long. So while
// more than a quarter of the light requests take half as long again as they do alone, heavy ones
// leave in small bursts, with pauses of one to seven times what a burst took. Else none is held,
// but for a few round trips now and then, to learn how long light ones take alone.
//
// Reads no clock: times are since any fixed instant. Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <deque>

#include "common/time.h"

namespace steward::gateway {

class Pacer {
 public:
  // For so long after its answer a light client is expected to ask again.
  static constexpr Duration kAnticipation = 250ms;
  static constexpr Duration kLongestPause = 2s;
  static constexpr Duration kLongAgo = -3600s;

  void light_left(bool update, Duration now);
  void light_answered(bool update, Duration left, Duration now);
  void light_failed(bool update) { --light_[update ? 1 : 0].count; }
  void heavy_left(Duration now);
  void heavy_ended(Duration left, Duration now);

  // No heavy request leaves before then, unless something else is told here meanwhile. Those that
  // leave at one instant are one burst.
  Duration holds_until(Duration now) const;
  // Whether bursts are to be small.
  bool wary(Duration now) const;

 private:
  // How long the last light requests took that no heavy one was near.
  struct Alone {
    std::deque<Duration> times;
    Duration median = 100ms;  // a guess, until there are some
    Duration noted = kLongAgo;
  };

  struct UnderWay {
    std::size_t count = 0;
    Duration overdue{};  // the last that left, from then on: too late for chance
  };

  void judge(const Alone& alone, Duration took, bool quiet, Duration now);
  Duration light_expected_until() const;

  std::array<Alone, 2> alone_;     // queries, updates
  std::array<UnderWay, 2> light_;  // likewise: only updates cross the wide area
  std::size_t heavy_ = 0;
  Duration light_ended_ = kLongAgo;
  Duration heavy_left_ = kLongAgo;
  Duration heavy_ended_ = kLongAgo;
  Duration burst_{};     // what the last heavy request took
  int owed_ = 0;         // quick answers, to light clients
  bool pauses_ = false;  // some were owed when the last heavy request ended
  Duration harmed_ = kLongAgo;
  Duration probed_ = kLongAgo;
  int probes_ = 0;  // times alone that are waited for
};

}  // namespace steward::gateway
