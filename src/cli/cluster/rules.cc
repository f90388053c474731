#include <fmt/core.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "cli/client/site_client.h"
#include "cli/commands.h"
#include "common/features.h"
#include "process/exit_code.h"
#include "process/output.h"

namespace steward::cli {
namespace {

int run(const OperatorOptions& connection) {
  const auto config = current_config(connection);
  if (!config) return process::report(config.error());
  wire::ClientMessage request;
  request.mutable_status_request()->set_id(1);
  const auto all = all_servers(*config);
  const auto heard =
      ask_servers(connection, *config, all, request,
                  [](const wire::ClientMessage& message) { return message.has_status_reply(); });
  if (!heard) return process::report(heard.error());
  if (heard->answers.empty()) {
    const auto& [id, why] = *heard->failures.begin();
    return process::report(
        {ErrorCode::kUnavailable, fmt::format("no server answers; the first is server {}: {}",
                                              labels_of(connection, {id}), why)});
  }
  std::map<std::uint32_t, std::size_t> servers;
  for (const auto& [id, answer] : heard->answers) ++servers[answer.status_reply().rules()];
  for (const auto& [rules, count] : servers) {
    fmt::print("{} of {} servers follow rules {}; the newest are {}\n", count, all.size(), rules,
               kNewestRules);
  }
  if (!servers.contains(kNewestRules)) {
    process::remark("the upgrade is not finished, so no client is served: see `steward status`\n");
  }
  return process::kExitOk;
}

}  // namespace

void add_rules(process::Verb app, int& exit_code) {
  auto options = std::make_shared<SiteClientOptions>();
  const process::Verb verb = app.add_subcommand(
      "rules",
      "Show the cluster version.\n"
      "The cluster version selects the rules by which servers compute the replicated\n"
      "state. A release serves only its own version. Servers that start with the data of\n"
      "an earlier release finish its log and raise the version by themselves, as soon as\n"
      "enough of them run. They serve clients only afterwards.");
  add_site_client_options(verb, *options);
  verb.callback([options, &exit_code] { exit_code = run(options->connection); });
}

}  // namespace steward::cli
