// The cluster's clock, which follows from the clock reports that have been ordered
// (docs/protocols/time-and-scripts.md). Replicated state. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/time.h"
#include "crypto/key_directory.h"
#include "steward/cluster_config.h"
#include "steward/state_machine.h"

namespace steward::state {

// Whose clocks count, and how many of them have to reach a time.
struct ClockQuorums {
  struct Site {
    std::vector<Bytes> servers;  // the keys of those that hold the state
    std::uint32_t needed = 1;
  };
  std::vector<Site> sites;
  std::uint32_t sites_needed = 1;

  static ClockQuorums of(const ClusterConfig& config, const crypto::KeyDirectory& keys);
};

class AgreedClock {
 public:
  explicit AgreedClock(ClockQuorums quorums = {}) : quorums_(std::move(quorums)) {}

  // A report replaces the server's last one, also if that was later, so a clock can be corrected.
  // `stamp` is the agreed time that the server knew when it read its clock.
  void report(const Bytes& server, UnixMs clock, UnixMs stamp = 0);
  // From now on the servers report every second (docs/protocols/windows.md#the-tick).
  void start_ticking();

  UnixMs now() const { return now_; }
  // Whatever was executed at an earlier agreed time had really happened 2 s after now() at the
  // latest. That need not hold for a later one, because reports that wait through a stall are
  // stale.
  UnixMs settled() const { return settled_; }
  // Whether the settled time lags, and the last report of this server is too old to advance it.
  bool needs_stamp_of(const Bytes& server) const;
  bool ticks() const { return ticks_; }
  // No client could know a later time before the first tick, so no window ends before this one.
  UnixMs earliest_stamp() const { return first_tick_ == 0 ? now_ : first_tick_; }
  UnixMs reading_of(const Bytes& server) const;  // 0 if it has made no report
  // Whether its reading was among those that last advanced the time. At first that is true of all.
  bool relies_on(const Bytes& server) const { return now_ == 0 || setters_.contains(server); }
  std::uint64_t reports() const { return reports_; }

  PageChanges collect();
  bool load(const std::map<PageKey, Bytes>& pages);

 private:
  struct Reading {
    UnixMs clock = 0;
    UnixMs stamp = 0;  // It counts towards the settled time.
    // The stamp of this earlier report counts once agreed time has almost reached its clock.
    UnixMs waiting_clock = 0;
    UnixMs waiting_stamp = 0;
  };

  UnixMs reached_by_quorum(UnixMs Reading::*time) const;
  void advance();
  void settle();

  ClockQuorums quorums_;
  std::map<Bytes, Reading> readings_;
  std::set<Bytes> setters_;
  UnixMs now_ = 0;
  UnixMs settled_ = 0;
  UnixMs first_tick_ = 0;
  std::uint64_t reports_ = 0;
  bool ticks_ = false;
  bool has_changed_ = false;
};

}  // namespace steward::state
