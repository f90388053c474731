// Prints the tables of commands, metrics and problems as JSON, for tools/reference.

#include <exception>
#include <iostream>
#include <nlohmann/json.hpp>
#include <string_view>

#include "all_metrics.h"
#include "cli/status/problem_kinds.h"
#include "common/samples.h"
#include "gateway/commands/local_commands.h"
#include "process/monitor/exposition.h"

namespace steward {
namespace {

nlohmann::json describe(const kv::CommandSpec& spec) {
  return {{"group", spec.group}, {"summary", spec.help.summary}, {"subcommands", spec.subcommands}};
}

nlohmann::json all_tables() {
  nlohmann::json out;
  for (const kv::CommandSpec* spec : gateway::all_commands()) {
    out["commands"][spec->name] = describe(*spec);
  }
  // This adds the subcommands.
  for (const gateway::LocalCommand& row : gateway::local_commands()) {
    out["commands"][row.spec.name] = describe(row.spec);
  }
  for_each_metric([&out](std::string_view header, const auto& metric) {
    metrics::Samples samples;
    samples.add(metric, {});
    out["metrics"][header].push_back({{"exposition", monitor::exposition(samples)},
                                      {"status_key", metric.status_key},
                                      {"help", metric.help}});
  });
  for (const cli::ProblemKind& kind : cli::kProblemKinds) {
    out["problems"][kind.code] = {{"excerpt", kind.excerpt}, {"remedy", kind.remedy}};
  }
  return out;
}

}  // namespace
}  // namespace steward

int main() {
  try {
    std::cout << steward::all_tables() << '\n';
  } catch (const std::exception& failure) {
    std::cerr << "reference_tables: " << failure.what() << '\n';
    return 1;
  }
  return std::cout.flush() ? 0 : 1;
}
