#include "process/supervisor.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "common/log.h"
#include "process/daemon.h"
#include "process/options.h"

namespace steward::process {
namespace {

constexpr const char* kWatchdogVariable = "STEWARD_WATCHDOG_SEC";
constexpr std::uint64_t kMaxWatchdogSeconds = 1'000'000;
// systemd drops a message of more than 4 KiB.
constexpr std::size_t kMaxStatusBytes = 2000;

// The process has one status line, and any thread may end the process.
struct StatusLine {
  std::mutex mutex;
  std::string subject;
  bool is_final = false;
};

StatusLine& status_line() {
  static StatusLine line;
  return line;
}

// A line break would begin another command to systemd, which also ignores invalid UTF-8.
void send_status(std::string text) {
  text.resize(std::min(text.size(), kMaxStatusBytes));
  std::ranges::replace(text, '\n', ' ');
  std::ranges::replace_if(
      text, [](char letter) { return letter < ' ' || letter > '~'; }, '?');
  notify_systemd("STATUS=" + text);
}

// Returns the watchdog's timeout, or 0 if there is none.
Duration arm_watchdog() {
  // The operator's WatchdogSec= wins, even if it is infinite.
  if (const char* const chosen = ::secure_getenv("WATCHDOG_USEC")) {
    const char* const watched = ::secure_getenv("WATCHDOG_PID");
    if (watched != nullptr && watched != std::to_string(::getpid())) return Duration(0);
    const std::uint64_t microseconds = whole_number(chosen).value_or(0);
    return Duration(std::min(microseconds, kMaxWatchdogSeconds * 1'000'000));
  }
  const char* const text = ::secure_getenv(kWatchdogVariable);
  if (text == nullptr) return Duration(0);
  const auto seconds = whole_number(text);
  if (!seconds || *seconds > kMaxWatchdogSeconds) {
    log::warning("there is no watchdog, because {} is no number of seconds from 0 to {}",
                 kWatchdogVariable, kMaxWatchdogSeconds);
    return Duration(0);
  }
  const Duration timeout = std::chrono::seconds(*seconds);
  if (*seconds > 0) notify_systemd(fmt::format("WATCHDOG_USEC={}", timeout.count()));
  return timeout;
}

}  // namespace

Supervisor::Supervisor(std::string subject, std::shared_ptr<const storage::LossRecord> losses)
    : losses_(std::move(losses)) {
  if (::secure_getenv("NOTIFY_SOCKET") == nullptr) return;
  const Duration timeout = arm_watchdog();
  if (timeout > Duration(0)) pause_ = std::min(pause_, timeout / 4);
  status_line().subject = std::move(subject);
  notify();
  // The thread must not take the signals that the main thread waits for.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before);
  thread_ = std::thread([this] { run(); });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

Supervisor::~Supervisor() {
  if (!is_present()) return;
  {
    const std::lock_guard lock(mutex_);
    is_ending_ = true;
  }
  wake_.notify_one();
  thread_.join();
  StatusLine& line = status_line();
  const std::lock_guard lock(line.mutex);
  if (!line.is_final) send_status("stopped; " + line.subject);
}

void Supervisor::describe(std::string subject) {
  if (!is_present()) return;
  StatusLine& line = status_line();
  const std::lock_guard lock(line.mutex);
  line.subject = std::move(subject);
}

void Supervisor::run() {
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, pause_, [this] { return is_ending_; })) notify();
}

void Supervisor::notify() {
  const auto now = monitor::Pages::Clock::now();
  const bool is_repairing = losses_ && losses_->is_repairing();
  if (is_repairing) notify_systemd("EXTEND_TIMEOUT_USEC=60000000");
  if (is_repairing || pages_.answer("/health", now).status == 200) notify_systemd("WATCHDOG=1");
  const http::Response readiness = pages_.answer("/ready", now);
  const std::string verdict = readiness.status == 200
                                  ? std::string(kReadyStatus)
                                  : readiness.body.substr(0, readiness.body.find('\n')) + "; ";
  StatusLine& line = status_line();
  const std::lock_guard lock(line.mutex);
  const std::string status = verdict + line.subject;
  if (!line.is_final && std::exchange(last_status_, status) != status) send_status(status);
}

void say_exit_reason(std::string_view reason) {
  StatusLine& line = status_line();
  const std::lock_guard lock(line.mutex);
  line.is_final = true;
  send_status(
      fmt::format("exited: {}{}{}", reason, line.subject.empty() ? "" : "; ", line.subject));
}

}  // namespace steward::process
