#include "cli/status/stuck_status.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include "cli/status/reach.h"
#include "cli/status/server_lists.h"
#include "wire/stuck_work.h"

namespace steward::cli {

Problems find_stuck(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::set<ServerId> stuck;
  std::uint64_t shortest_us = 1ULL << 60;
  for (const auto& [id, status] : statuses) {
    if (status.stuck_us() == 0 || status.has_stuck_work()) continue;
    stuck.insert(id);
    shortest_us = std::min<std::uint64_t>(shortest_us, status.stuck_us());
  }
  if (stuck.empty()) return {};
  const bool is_one = stuck.size() == 1;
  return {make_problem("stuck_in_step", {.servers = stuck}, is_one ? "server " : "",
                       list_machines(epoch, stuck), is_one ? "has" : "have",
                       words(Duration(shortest_us)), is_one ? "its" : "their")};
}

Problems find_stuck_work(const epochs::Epoch& epoch, const Statuses& statuses) {
  Problems problems;
  for (const auto& [id, status] : statuses) {
    if (!status.has_stuck_work()) continue;
    problems.push_back(make_problem("stuck_in_task", {.servers = {id}}, epoch.member(id).label(),
                                    wire::to_string(status.stuck_work().kind()),
                                    words(Duration(status.stuck_work().lasted_us()))));
  }
  return problems;
}

Problems find_missing_votes(const epochs::Epoch& epoch, const Statuses& statuses) {
  Problems problems;
  for (const auto& [id, time] : missing_voters(epoch.config, statuses)) {
    const bool is_fetching = statuses.at(id).transfer().sequence() != 0;
    problems.push_back(make_problem(
        "votes_missing", {.servers = {id}}, epoch.member(id).label(),
        epoch.config.sites[id.site].is_executor(id.server) ? "reports" : "votes", words(time),
        is_fetching ? "let it fetch the state" : "check its disk, load and log"));
  }
  return problems;
}

}  // namespace steward::cli
