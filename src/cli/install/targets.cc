// `steward cluster targets`: the targets for Prometheus in the current epoch.

#include <fmt/format.h>

#include <memory>

#include "cli/client/operator_client.h"
#include "cli/commands.h"
#include "cli/install/metrics_plan.h"
#include "process/exit_code.h"
#include "process/output.h"

namespace steward::cli {
namespace {

struct TargetsFlags {
  OperatorOptions connection;
  MetricsFlags metrics;
  bool save = false;
};

Status print_targets(const TargetsFlags& flags) {
  const auto own = own_client(flags.connection);
  if (!own) return own.error();
  const epochs::Epoch& epoch = (*own)->chain.current();
  const auto saved = load_metrics_plan(flags.connection.cluster);
  if (!saved) return saved.error();
  MetricsPlan plan = saved->value_or(MetricsPlan());
  if (Status applied = apply_metrics_flags(flags.metrics, epoch.config, plan); !applied) {
    return applied;
  }
  if (const Status usable = plan.check(epoch.config); !usable) {
    process::remark("warning: {}; see --metrics-offset\n", usable.error().message);
  }
  if (flags.save) {
    const auto path = save_metrics_plan(flags.connection.cluster, plan, epoch);
    if (!path) return path.error();
    process::remark("Changes now keep {} up to date, and give new members --http.\n", *path);
  }
  if (!saved->has_value()) {
    process::remark("note: each process needs --http with its target's address in its OPTIONS\n");
  }
  fmt::print("{}", plan.targets(epoch));
  return {};
}

}  // namespace

void add_targets(process::Verb cluster, int& exit_code) {
  auto flags = std::make_shared<TargetsFlags>();
  const process::Verb verb = cluster.add_subcommand(
      "targets",
      "Print the current targets for Prometheus, in the format of file_sd_configs.\n"
      "The addresses are those that `steward init --metrics` gives to --http.");
  add_operator_options(verb, flags->connection);
  add_metrics_options(verb, flags->metrics);
  verb.add_flag("--save", flags->save,
                "Also write steward-targets.json beside the cluster file. Later changes\n"
                "from this machine then update it, and give new members --http");
  verb.callback([flags, &exit_code] {
    const Status printed = print_targets(*flags);
    exit_code = printed ? process::kExitOk : process::report(printed.error());
  });
}

}  // namespace steward::cli
