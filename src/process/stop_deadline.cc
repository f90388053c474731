#include "process/stop_deadline.h"

#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <string_view>
#include <thread>
#include <tuple>

#include "process/exit_code.h"

namespace steward::process {
namespace {

constexpr Duration kPendingSignalPoll = 1s;
constexpr Duration kLongestLastMessage = 2s;

bool is_stop_signal_pending() {
  sigset_t pending;
  sigpending(&pending);
  return sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
}

[[noreturn]] void exit_after(Duration limit, int code) {
  std::this_thread::sleep_for(limit);
  std::_Exit(code);
}

}  // namespace

void exit_soon(int code) { std::thread(exit_after, kLongestLastMessage, code).detach(); }

void StopDeadline::begin() const { std::thread(&StopDeadline::expire, *this).detach(); }

void StopDeadline::begin_at_unheard_signal() const {
  std::thread([deadline = *this] {
    while (!is_stop_signal_pending()) std::this_thread::sleep_for(kPendingSignalPoll);
    deadline.expire();
  }).detach();
}

int StopDeadline::exit_code() const {
  if (const int failure = state_->failure; failure != kNoFailure) return failure;
  return has_saved_steps() ? kExitOk : kExitError;
}

void StopDeadline::expire() const {
  std::this_thread::sleep_for(limit_);
  const int code = exit_code();
  exit_soon(code);
  // The thread that hangs may hold the lock of the log.
  constexpr std::string_view kReason =
      "steward: exiting at once, because a clean stop took too long; check this server's disk\n";
  std::ignore = ::write(STDERR_FILENO, kReason.data(), kReason.size());
  std::_Exit(code);
}

}  // namespace steward::process
