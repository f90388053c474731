// The pages /metrics, /health and /ready of one process (docs/operations.md).
//
// The thread that does the process's work publishes a copy of its figures once a second, and the
// HTTP thread answers from the last copy. The two share only a pointer, so requests cause no work
// for the first thread. When the publications stop, the process is unhealthy.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "common/time.h"
#include "net/http/server.h"
#include "process/monitor/report.h"

namespace steward::monitor {

class Pages {
 public:
  using Clock = std::chrono::steady_clock;
  // Called on the HTTP thread, once unless work gets stuck. It owns all that it reads.
  using Source = std::function<Report()>;

  static constexpr std::chrono::seconds kStaleAfter{10};

  // `identity` has the labels of steward_info.
  explicit Pages(metrics::Labels identity);

  // Any thread may call this. The page shows the new labels with the next publication at the
  // latest.
  void set_identity(metrics::Labels identity);

  // Any thread may call these three. Before the first publication, and after a withdrawal, the
  // process is starting: it is healthy for however long that takes, and not ready.
  void publish(Source source, Clock::time_point now);
  void withdraw();
  // The process is not ready, and publications are ignored until the next withdrawal.
  void announce_stop(Clock::time_point now);

  // Any thread may call this. The process is not ready until it reports 0 or is withdrawn.
  // `other_work` is a literal that names the stuck work, unless that is a step. Such work does not
  // stop the publications, so it makes the process unhealthy by lasting for kStaleAfter.
  void report_stuck(Duration lasted, std::string_view other_work = {});

  // Only one thread may call this.
  http::Response answer(const std::string& path, Clock::time_point now);

 private:
  struct Publication {
    Source source;
    Clock::time_point time;
  };

  struct Stuck {
    Duration lasted{0};
    std::string_view other_work;

    bool operator==(const Stuck&) const = default;
  };

  enum class Change { kPublish, kStop, kWithdraw };

  void replace(std::shared_ptr<const Publication> publication, Change change);
  void refresh(Clock::time_point now);
  void render(Report report, bool is_healthy);

  const std::uint64_t start_unix_s_;

  std::mutex mutex_;  // guards the next four
  metrics::Labels identity_;
  std::shared_ptr<const Publication> latest_;
  bool is_stopping_ = false;
  Stuck stuck_;

  // What `answer` has made of a publication.
  std::shared_ptr<const Publication> shown_;
  Stuck shown_stuck_;
  bool is_healthy_ = true;
  std::string why_not_ready_;
  std::string text_;
};

}  // namespace steward::monitor
