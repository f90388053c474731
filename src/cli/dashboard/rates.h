// Turns the growing counters of successive polls into rates, and keeps the last minutes of
// throughput and latency. It reads no clock. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "cli/dashboard/cluster_view.h"

namespace steward::cli::dashboard {

inline constexpr Duration kHistory = 300s;

// An empty figure is unknown.
struct Sample {
  Duration time{0};
  std::optional<double> updates_per_s;
  std::optional<double> latency_ms;  // the median of the servers' reports
};

// A client sends an update to one server, so no other server can confirm how long it took.
struct LatencyReport {
  ServerId server;
  double mean_ms = 0;
};

class Rates {
 public:
  // `time` is steady and grows with each call. `view` was made from `statuses`.
  void add(Duration time, const ClusterView& view, const Statuses& statuses);

  // The history goes on. Earlier readings are dropped, because their numbers may now be those of
  // other servers.
  void begin_epoch();

  const std::deque<Sample>& history() const { return history_; }

  // The median report of a site's servers.
  std::optional<LatencyReport> latency(SiteId site) const;

  // Counts only the bytes that both the sender and the receiver report.
  double bits_per_s(SiteId from, SiteId to) const;

 private:
  struct Timed {
    std::uint64_t count = 0;
    std::uint64_t sum_us = 0;
  };
  struct Traffic {
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
  };
  struct Reading {
    Duration time{0};
    std::optional<std::uint64_t> updates;
    bool has_quorum = false;
    std::map<ServerId, Timed> client_updates;
    std::map<std::pair<ServerId, ServerId>, Traffic> traffic;  // by sender and receiver
  };

  static Reading read(Duration time, const ClusterView& view, const Statuses& statuses);
  std::optional<double> throughput() const;
  std::optional<LatencyReport> median_latency(std::optional<SiteId> site) const;
  void measure_links();
  double window_s() const;

  std::deque<Reading> window_;  // rates compare its first reading with its last
  std::map<std::pair<SiteId, SiteId>, double> bits_per_s_;
  std::deque<Sample> history_;
};

}  // namespace steward::cli::dashboard
