#include "process/stop_deadline.h"

#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <string_view>
#include <thread>
#include <tuple>

namespace steward::process {
namespace {

constexpr Duration kPendingSignalPoll = 1s;
constexpr Duration kLongestFarewell = 2s;
// Timers and answers to probes use less than this part of a processor.
constexpr int kIdleDivisor = 20;
// Warnings in a log file take fewer blocks of 512 bytes than this.
constexpr std::int64_t kIdleBlocks = 2048;

struct WorkDone {
  std::chrono::nanoseconds processor_time;
  std::int64_t disk_blocks;
};

WorkDone work_done() {
  timespec time{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return {std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec),
          usage.ru_inblock + usage.ru_oublock};
}

bool works_during(Duration period) {
  const WorkDone before = work_done();
  std::this_thread::sleep_for(period);
  const WorkDone after = work_done();
  return after.disk_blocks - before.disk_blocks > kIdleBlocks ||
         after.processor_time - before.processor_time > period / kIdleDivisor;
}

bool is_stop_signal_pending() {
  sigset_t pending;
  sigpending(&pending);
  return sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
}

[[noreturn]] void exit_after(Duration limit, int code) {
  std::this_thread::sleep_for(limit);
  std::_Exit(code);
}

[[noreturn]] void exit_after_stall(Duration period, int code) {
  while (works_during(period)) {
  }
  exit_at_the_latest(kLongestFarewell, code);
  // The thread that hangs may hold the lock of the log.
  constexpr std::string_view kReason =
      "steward: gave up on a clean stop, because it makes no progress; check this server's disk\n";
  std::ignore = ::write(STDERR_FILENO, kReason.data(), kReason.size());
  std::_Exit(code);
}

}  // namespace

void exit_at_the_latest(Duration limit, int code) { std::thread(exit_after, limit, code).detach(); }

void exit_when_stalled(Duration period, int code) {
  std::thread(exit_after_stall, period, code).detach();
}

void exit_after_unheard_stop_signal(Duration period, int code) {
  std::thread([period, code] {
    while (!is_stop_signal_pending()) std::this_thread::sleep_for(kPendingSignalPoll);
    exit_after_stall(period, code);
  }).detach();
}

}  // namespace steward::process
