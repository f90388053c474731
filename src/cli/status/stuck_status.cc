#include "cli/status/stuck_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <set>

#include "cli/status/reach.h"
#include "cli/status/server_lists.h"
#include "wire/stuck_work.h"

namespace steward::cli {

std::vector<std::string> find_stuck(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::set<ServerId> stuck;
  std::uint64_t shortest_us = 1ULL << 60;
  for (const auto& [id, status] : statuses) {
    if (status.stuck_us() == 0 || status.has_stuck_work()) continue;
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

std::vector<std::string> find_stuck_work(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::vector<std::string> problems;
  for (const auto& [id, status] : statuses) {
    if (!status.has_stuck_work()) continue;
    problems.push_back(fmt::format(
        "server {} has been stuck in {} for {}, and counts as lost: check its disks and load "
        "before you stop another server; see docs/operations.md#stuck-servers",
        epoch.member(id).label(), wire::to_string(status.stuck_work().kind()),
        words(Duration(status.stuck_work().lasted_us()))));
  }
  return problems;
}

std::vector<std::string> find_missing_votes(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::vector<std::string> problems;
  for (const auto& [id, time] : missing_voters(epoch.config, statuses)) {
    const bool is_fetching = statuses.at(id).transfer().sequence() != 0;
    problems.push_back(fmt::format(
        "server {} answers, but its {} have not arrived for {}, so it counts as lost: {} before "
        "you stop another server; see docs/operations.md#which-servers-count",
        epoch.member(id).label(),
        epoch.config.sites[id.site].is_executor(id.server) ? "reports" : "votes", words(time),
        is_fetching ? "let it fetch the state" : "check its disk, load and log"));
  }
  return problems;
}

}  // namespace steward::cli
