// What the process around a server measures and logs: latencies, rejected frames, stalls, and the
// changes of the server's condition. Only the methods that say so may be called from any thread.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "net/links.h"
#include "server/runtime/chronicle.h"
#include "server/runtime/counter_totals.h"
#include "server/runtime/latency.h"
#include "server/runtime/recovery_clock.h"
#include "server/runtime/scrub_clock.h"
#include "server/runtime/standstill.h"
#include "server/runtime/window_watch.h"
#include "storage/loss_record.h"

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

  // The measurements that a process keeps from one epoch to the next.
  struct Lasting {
    explicit Lasting(
        CounterTotals::IsCounter is_counter,
        std::shared_ptr<storage::LossRecord> record = std::make_shared<storage::LossRecord>())
        : losses(std::move(record)), totals(std::move(is_counter)) {}

    const std::shared_ptr<storage::LossRecord> losses;
    CounterTotals totals;
    Latency latency;
    ScrubClock scrub_clock;
    bool is_in_quarantine = false;  // at the last look
  };

  // `config` and `keys` outlive this object. Without `lasting`, all measurements end with it.
  Telemetry(const ClusterConfig& config, const crypto::KeyDirectory& keys, Clock::time_point start,
            std::shared_ptr<Lasting> lasting = nullptr);

  // Any thread may call these five. Only the first rejection for each reason is logged.
  void on_update(const site::UpdateKey& key) { latency_.on_update(key); }
  void on_answer(const site::UpdateKey& key, bool executed) { latency_.on_answer(key, executed); }
  void on_mark(const step::Mark& mark) { latency_.on_mark(mark); }
  void on_disk_write(Clock::duration took) { latency_.on_disk_write(took); }
  void reject(const metrics::Counter& frames, const std::string& reason,
              std::optional<ServerId> from = {});

  // The server's status has to be looked at about once a second.
  bool is_look_due(Clock::time_point now) const;
  void look(wire::StatusReply status, const net::LinksStats& links, Clock::time_point now);
  // Adds to a server's status what only its host knows.
  void add_status(wire::StatusReply& reply, const net::LinksStats& links, const Load& load,
                  Clock::time_point now);
  // Any thread may call this. It adds the part of that which needs no earlier status.
  void add_process_status(wire::StatusReply& reply, const net::LinksStats& links) const;
  storage::LossRecord* losses() const { return lasting_->losses.get(); }
  metrics::Samples latencies() const { return latency_.histograms(); }

 private:
  void add_earlier_runs(wire::StatusReply& status, Clock::time_point now);

  const std::shared_ptr<Lasting> lasting_;
  Latency& latency_ = lasting_->latency;
  Chronicle chronicle_;
  Standstill standstill_;
  RecoveryClock recovery_;
  WindowWatch window_;
  Clock::time_point last_look_;

  std::mutex mutex_;  // guards what follows
  // By the counter's status key, and by the reason.
  std::map<std::pair<std::string_view, std::string>, std::uint64_t> rejections_;
};

}  // namespace steward::runtime
