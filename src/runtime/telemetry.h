// What the process around a server measures and logs: latencies, rejected frames, stalls, and the
// changes of the server's condition. Only the methods that say so may be called from any thread.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "net/links.h"
#include "runtime/chronicle.h"
#include "runtime/latency.h"
#include "runtime/scrub_clock.h"
#include "runtime/standstill.h"

namespace steward::runtime {

class Telemetry {
 public:
  using Clock = std::chrono::steady_clock;
  // Of the host's admission control.
  struct Load {
    std::uint64_t bytes_from_servers = 0;
    std::uint64_t bytes_from_clients = 0;
    std::uint64_t throttles = 0;
  };

  // `config` outlives this object.
  Telemetry(const ClusterConfig& config, Clock::time_point start)
      : chronicle_(config), standstill_(start) {}

  // Any thread may call these five. Only the first rejection for each reason is logged.
  void on_update(const site::UpdateKey& key) { latency_.on_update(key); }
  void on_answer(const site::UpdateKey& key, bool executed) { latency_.on_answer(key, executed); }
  void on_mark(const step::Mark& mark) { latency_.on_mark(mark); }
  void on_disk_write(Clock::duration took) { latency_.on_disk_write(took); }
  void reject(const metrics::Counter& frames, const std::string& reason);

  // The server's status has to be looked at about once a second.
  bool is_look_due(Clock::time_point now) const;
  void look(wire::StatusReply status, Clock::time_point now);
  // Adds to a server's status what only its host knows.
  void add_status(wire::StatusReply& reply, const net::LinksStats& links, const Load& load,
                  Clock::time_point now);
  metrics::Samples latencies() const { return latency_.histograms(); }

 private:
  Latency latency_;
  Chronicle chronicle_;
  ScrubClock scrub_clock_;
  Standstill standstill_;
  Clock::time_point last_look_;

  std::mutex mutex_;  // guards what follows
  // By the counter's status key, and by the reason.
  std::map<std::pair<std::string_view, std::string>, std::uint64_t> rejections_;
};

}  // namespace steward::runtime
