// A server in quarantine replays its log to serve a snapshot. WithheldOutput keeps all that would
// make its ordering act until the quarantine ends, so that the replay is the first half of the step
// in which the ordering starts. Writes are not withheld, because the state relies on them.
#pragma once

#include <iterator>
#include <utility>
#include <vector>

#include "server/step/output.h"

namespace steward::replica {

class WithheldOutput {
 public:
  explicit WithheldOutput(step::Output& out) { transfer(out, kept_); }
  void release(step::Output& out) { transfer(kept_, out); }

 private:
  template <class Item>
  static void prepend(std::vector<Item> items, std::vector<Item>& to) {
    items.insert(items.end(), std::make_move_iterator(to.begin()),
                 std::make_move_iterator(to.end()));
    to = std::move(items);
  }
  static void transfer(step::Output& from, step::Output& to) {
    prepend(std::exchange(from.sends, {}), to.sends);
    prepend(std::exchange(from.timers, {}), to.timers);
    prepend(std::exchange(from.when_durable, {}), to.when_durable);
    prepend(std::exchange(from.jobs, {}), to.jobs);
  }

  step::Output kept_;
};

}  // namespace steward::replica
