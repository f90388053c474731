#include "process/stop_deadline.h"

#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <string_view>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>

#include "process/exit_code.h"

namespace steward::process {
namespace {

constexpr Duration kPendingSignalPoll = 1s;
constexpr Duration kRepairPoll = 100ms;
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

// A process that has reached its limit on tasks can still stop cleanly, but without a deadline.
template <class Work>
bool try_in_background(Work work) try {
  std::thread(std::move(work)).detach();
  return true;
} catch (const std::system_error&) {
  return false;
}

}  // namespace

void exit_soon(int code) {
  try_in_background([code] { exit_after(kLongestLastMessage, code); });
}

void StopDeadline::begin() const {
  try_in_background([deadline = *this] { deadline.expire(); });
}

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

void StopDeadline::await_repair() const {
  while (state_->losses->is_repairing()) std::this_thread::sleep_for(kRepairPoll);
}

void StopDeadline::expire() const {
  std::this_thread::sleep_for(limit_);
  await_repair();
  const int code = exit_code();
  exit_soon(code);
  // The thread that hangs may hold the lock of the log.
  constexpr std::string_view kReason =
      "steward: exiting at once, because a clean stop took too long; check this server's disk\n";
  std::ignore = ::write(STDERR_FILENO, kReason.data(), kReason.size());
  std::_Exit(code);
}

}  // namespace steward::process
