// What a server or gateway tells systemd: its line in `systemctl status`, and the keep-alives of
// the watchdog (docs/installing.md). Without NOTIFY_SOCKET, nothing here has any effect.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "common/time.h"
#include "process/monitor/pages.h"
#include "storage/loss_record.h"

namespace steward::process {

// The status line of a ready process begins with this. `steward ready` relies on it, also for
// programs that were linked against another release.
inline constexpr std::string_view kReadyStatus = "ready; ";

// The status and the keep-alives follow /ready and /health of pages(), with or without --http.
//
// The process arms the watchdog itself if STEWARD_WATCHDOG_SEC is set and WatchdogSec= is not. The
// packaged units cannot use WatchdogSec=, because they also run programs that send no keep-alives.
//
// A process has one at most. It is thread-safe.
class Supervisor {
 public:
  // `subject` is as for describe(). The process counts as starting until it publishes. While
  // `losses` is being repaired, systemd is kept from killing the process, which has the only copy.
  explicit Supervisor(std::string subject,
                      std::shared_ptr<const storage::LossRecord> losses = nullptr);
  ~Supervisor();
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  // Whether systemd listens, so that it is worth publishing.
  bool is_present() const { return thread_.joinable(); }

  // Only this object calls answer() on them.
  monitor::Pages& pages() { return pages_; }

  // `subject` says which process this is, and ends the status line.
  void describe(std::string subject);

 private:
  void run();
  void notify();

  const std::shared_ptr<const storage::LossRecord> losses_;
  monitor::Pages pages_{{}};
  Duration pause_ = 500ms;
  std::string last_status_;  // Only notify() uses it.

  std::mutex mutex_;  // It guards the next one.
  bool is_ending_ = false;
  std::condition_variable wake_;
  std::thread thread_;
};

// Makes `reason` the last status line of this process, because systemd shows Steward's exit codes
// under misleading names. It needs no Supervisor, and is thread-safe.
void say_exit_reason(std::string_view reason);

}  // namespace steward::process
