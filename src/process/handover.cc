#include "process/handover.h"

#include <fmt/core.h>

#include <algorithm>

#include "process/daemon.h"

namespace steward::process {
namespace {

constexpr Duration kHandoverPoll = 5ms;
// Most of the minute that a stop may take remains for the disk.
constexpr Duration kLongestHandover = 20s;

}  // namespace

std::string hand_over(runtime::ServerHost& host, Duration timeout) {
  const Duration begun = runtime::steady_time();
  const auto waited = [begun] { return runtime::steady_time() - begun; };
  if (host.can_hand_over()) host.begin_handover();
  while (!host.has_handed_over()) {
    if (!host.can_hand_over()) return "left without a handover, as it or a quorum was unavailable";
    if (waited() >= std::min(timeout, kLongestHandover)) {
      return fmt::format("its peers did not take over its roles within {} ms", waited() / 1ms);
    }
    if (wait_for_stop_signal(kHandoverPoll)) return "a second signal ended the handover";
  }
  return fmt::format("was ready to leave after {} ms", waited() / 1ms);
}

}  // namespace steward::process
