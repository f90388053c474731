#include "process/stop_deadline.h"

#include <csignal>
#include <cstdlib>
#include <thread>

namespace steward::process {
namespace {

constexpr Duration kPendingSignalPoll = 1s;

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

void exit_at_the_latest(Duration limit, int code) { std::thread(exit_after, limit, code).detach(); }

void exit_after_unheard_stop_signal(Duration limit, int code) {
  std::thread([limit, code] {
    while (!is_stop_signal_pending()) std::this_thread::sleep_for(kPendingSignalPoll);
    exit_after(limit, code);
  }).detach();
}

}  // namespace steward::process
