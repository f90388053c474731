#include "cli/status/stuck_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <set>

#include "cli/status/reach.h"
#include "cli/status/server_lists.h"

namespace steward::cli {

std::vector<std::string> find_stuck(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::set<ServerId> stuck;
  std::uint64_t shortest_us = 1ULL << 60;
  for (const auto& [id, status] : statuses) {
    if (status.stuck_us() == 0) continue;
    stuck.insert(id);
    shortest_us = std::min<std::uint64_t>(shortest_us, status.stuck_us());
  }
  if (stuck.empty()) return {};
  const bool is_one = stuck.size() == 1;
  return {
      fmt::format("{}{} {} been stuck in one step for {}, in a slow update, a long replay of "
                  "the log or a hanging disk, so {} figures are old. If that goes on, check "
                  "the disks. A restart repeats a slow update: to get the data back, see "
                  "docs/recovery.md#servers-are-stuck-in-one-step",
                  is_one ? "server " : "", list_machines(epoch, stuck), is_one ? "has" : "have",
                  words(Duration(shortest_us)), is_one ? "its" : "their")};
}

}  // namespace steward::cli
