#include "cli/status/verdict.h"

#include <fmt/core.h>

#include <cstdint>
#include <set>
#include <sstream>

#include "cli/status/problem.h"
#include "cli/status/record_status.h"
#include "cli/status/slowness.h"
#include "cli/status/stored.h"
#include "protocol/epochs/chain_size.h"

namespace steward::cli {
namespace {

Problems judge_configuration(const epochs::Chain* chain) {
  Problems problems;
  if (const auto warning = chain == nullptr ? std::nullopt : epochs::warning_about_size(*chain)) {
    problems.push_back(make_problem("chain_nearly_full", {}, *warning));
  }
  return problems;
}

bool is_seen_to_agree(const ClusterConfig& config, const Statuses& holders, ServerId id) {
  const auto own = holders.find(id);
  if (own == holders.end()) return false;
  std::set<ServerId> alike;
  for (const auto& [other, status] : holders) {
    if (other != id && status.sequence() == own->second.sequence() &&
        status.state_digest() == own->second.state_digest()) {
      alike.insert(other);
    }
  }
  return include_correct(config, alike);
}

void keep_divergences(const ClusterConfig& config, const Statuses& holders, const Problems& earlier,
                      Health& health) {
  for (const Problem& problem : earlier) {
    if (problem.code != "server_diverged") continue;
    const ServerId id = *problem.subject.servers.begin();
    if (is_seen_to_agree(config, holders, id)) continue;
    if (health.diverged.insert(id).second) health.problems.push_back(problem);
  }
}

std::vector<std::string> describe_graph_limits(const ClusterConfig& config,
                                               const Statuses& holders) {
  const auto believed = [&](auto figure) {
    return reached(config, holders, [figure](const auto& one) { return (one.graph().*figure)(); });
  };
  std::vector<std::string> notes;
  if (const std::uint64_t updates = believed(&wire::GraphStatus::updates_before_history)) {
    notes.push_back(fmt::format(
        "the graph's history is full: the first {} updates cannot be left out any more.", updates));
  }
  if (believed(&wire::GraphStatus::clients_out_of_history) > 0) {
    notes.emplace_back(
        "a client has used up its share of the history: some of these still can, but only with all "
        "that it wrote since.");
  }
  if (const std::uint64_t clients = believed(&wire::GraphStatus::clients_out_of_names)) {
    notes.push_back(fmt::format(
        "names are used up for {} of the clients: further users are not told apart.", clients));
  }
  return notes;
}

}  // namespace

Verdict judge_cluster(const epochs::Epoch& epoch, const Statuses& statuses,
                      const RoundTrips& round_trips, const Background& background) {
  const ClusterConfig& config = epoch.config;
  const Statuses holders = without_trusted_nodes(config, statuses);
  Verdict verdict{.health = judge(epoch, statuses),
                  .clocks = judge_clocks(epoch, statuses, round_trips),
                  .memory = {reached(config, holders, &wire::StatusReply::stored_bytes),
                             reached(config, holders, &wire::StatusReply::max_stored_bytes)},
                  .notes = describe_graph_limits(config, holders)};
  keep_divergences(config, holders, background.earlier, verdict.health);
  Problems& problems = verdict.health.problems;
  for (const Problems& more : {find_full_store(verdict.memory),
                               judge_configuration(background.chain), verdict.clocks.problems}) {
    problems.insert(problems.end(), more.begin(), more.end());
  }
  std::istringstream lines(describe_repairs(epoch, holders) +
                           describe_detours_and_fitness(config, statuses));
  for (std::string line; std::getline(lines, line);) verdict.notes.push_back(line);
  return verdict;
}

}  // namespace steward::cli
