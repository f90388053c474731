// Finds the servers through which a client's updates take longer than through the others
// (docs/protocols/pace.md#the-entry-server). Times are those of the host's monotonic clock. Not
// thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "client/avoidance.h"
#include "common/ids.h"
#include "common/time.h"

namespace steward::client {

class EntryPace {
 public:
  // It judges the servers with an index below `servers`, and calls at most `most_slow` slow.
  EntryPace(std::size_t servers, std::size_t most_slow);

  // Returns the server for a new update, and begins to time it. That is `usual`, unless another
  // of the `candidates`, which include it, is due for a comparison.
  ServerIndex begin(std::uint64_t update, std::size_t bytes, ServerIndex usual,
                    const std::vector<ServerIndex>& candidates, Duration now);
  // Every update can excuse other servers, but only one that `counts` is held against its own.
  // Updates that are not being timed are ignored.
  void end(std::uint64_t update, bool counts, Duration now);

  bool is_slow(ServerIndex server, Duration now) const {
    return server < entries_.size() && entries_[server].avoidance.lasts(now);
  }

 private:
  struct Sample {
    std::size_t bytes = 0;
    Duration sent{0};
    std::optional<Duration> latency = {};
    std::int64_t concurrent = 1;  // updates, including this one
    bool counts = false;
  };
  struct Entry {
    std::map<std::uint64_t, Sample> unjudged;  // by number, which is the order of sending
    std::optional<Sample> previous;            // the last that was judged
    Duration used{0};                          // `waited_` at its last update
    bool is_candidate = false;
    Duration debt{0};
    Avoidance avoidance;
  };
  struct Open {
    ServerIndex server = 0;
    std::uint64_t number = 0;
  };

  bool judge_oldest(Duration now);  // false if it has to wait for other updates
  std::optional<Duration> usual_latency(const Entry& judged, std::size_t bytes) const;
  void charge(Entry& entry, const Sample& sample, Duration now);
  void limit_slow_servers(Duration now);

  std::vector<Entry> entries_;
  std::size_t most_slow_;
  std::map<std::uint64_t, Open> open_;  // by update
  std::uint64_t next_number_ = 0;
  Duration waited_{0};  // the time for which the client has had updates under way
};

}  // namespace steward::client
