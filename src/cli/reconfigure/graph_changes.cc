#include "cli/reconfigure/graph_changes.h"

#include <memory>

#include "cli/reconfigure/change.h"

namespace steward::cli {
namespace {

struct GraphChangeFlags {
  ChangeFlags change;
  std::string history;
  std::string memory;
};

int start_or_stop(GraphChangeFlags flags, bool starts) {
  std::vector<std::string>& settings = flags.change.settings;
  if (!flags.history.empty()) settings.push_back("accountability_history=" + flags.history);
  if (!flags.memory.empty()) settings.push_back("accountability_memory=" + flags.memory);
  return make_change(flags.change, [starts](epochs::Draft& draft, NewKeys& /*keys*/) -> Status {
    bool& is_kept = draft.config().accountability.enabled;
    if (is_kept == starts) {
      return bad_input(starts ? "the cluster keeps the graph already"
                              : "the cluster keeps no graph");
    }
    is_kept = starts;
    return {};
  });
}

}  // namespace

void add_graph_start_and_stop(process::Verb graph, int& exit_code) {
  auto flags = std::make_shared<GraphChangeFlags>();
  const process::Verb start = graph.add_subcommand(
      "start",
      "Make a running cluster keep the graph from now on.\n"
      "Who wrote the data that it holds already stays unknown. This changes the\n"
      "configuration, as `steward cluster set accountability=true` does.");
  add_change_options(start, flags->change);
  start.add_option("--history", flags->history,
                   "How many updates can be undone (accountability_history)");
  start.add_option("--memory", flags->memory,
                   "Each server's budget, such as 4GiB (accountability_memory)");
  start.callback([flags, &exit_code] { exit_code = start_or_stop(*flags, true); });

  flags = std::make_shared<GraphChangeFlags>();
  const process::Verb stop = graph.add_subcommand(
      "stop",
      "Erase the graph of a running cluster, and stop keeping it.\n"
      "Its marks and its history are erased too, so archive it first. This changes the\n"
      "configuration, as `steward cluster set accountability=false` does.");
  add_change_options(stop, flags->change);
  stop.callback([flags, &exit_code] { exit_code = start_or_stop(*flags, false); });
}

std::vector<std::string> consequences_for_graph(const ClusterConfig& now,
                                                const ClusterConfig& next) {
  if (now.accountability.enabled == next.accountability.enabled) return {};
  if (!next.accountability.enabled) {
    return {
        "This ERASES the Accountability Graph, its marks and its history on every server. No "
        "update can be traced or undone afterwards, even if the graph is started again. To keep "
        "the evidence, first run `steward graph archive` or `steward backup --snapshot`."};
  }
  return {
      "The Accountability Graph begins with that epoch. Earlier updates stay unknown, and cannot "
      "be undone."};
}

}  // namespace steward::cli
