#include <fmt/core.h>

#include <memory>

#include "cli/client/operator_client.h"
#include "cli/commands.h"
#include "process/exit_code.h"
#include "process/options.h"

namespace steward::cli {
namespace {

struct CutFlags {
  OperatorOptions connection;
  std::uint32_t site = 0;
  bool heal = false;
};

// Servers of the site are told to cut all other sites, so every server needs one message only: both
// directions pass the servers of the cut site.
int run(const CutFlags& flags) {
  const auto config = config_as_named(flags.connection);
  if (!config) return process::report(config.error());
  if (!config->topology.shape) {
    return process::report(
        bad_input("this cluster's links are not emulated (topology.shape is off), so "
                  "they cannot be cut from here"));
  }
  if (Status site = process::check_site(*config, flags.site); !site)
    return process::report(site.error());
  wire::ClientMessage request;
  wire::CutRequest* cut = request.mutable_cut_request();
  cut->set_id(1);
  cut->set_cut(!flags.heal);
  for (SiteId other = 0; other < config->sites.size(); ++other) {
    if (other != flags.site) cut->add_sites(other);
  }
  std::vector<ServerId> servers;
  for (const ServerId id : all_servers(*config)) {
    if (id.site == flags.site) servers.push_back(id);
  }
  const auto heard = ask_servers(flags.connection, *config, servers, request,
                                 [](const auto& message) { return message.has_cut_reply(); });
  if (!heard) return process::report(heard.error());
  if (heard->answers.empty()) {
    if (Status may = check_operator(flags.connection); !may) return process::report(may.error());
    return process::report({ErrorCode::kUnavailable,
                            "no server of the site answers: " + heard->failures.begin()->second});
  }
  fmt::print("site {} is {} ({} of {} servers answered)\n", config->sites[flags.site].name,
             flags.heal ? "connected again" : "cut off", heard->answers.size(), servers.size());
  return process::kExitOk;
}

}  // namespace

void add_cut(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<CutFlags>();
  const process::Verb verb = app.add_subcommand(
      "cut",
      "Simulate a network partition that isolates one site, or end it.\n"
      "This is for demonstrations and tests. It needs an operator's key and a cluster\n"
      "whose wide-area links are emulated (topology.shape). The connections stay open,\n"
      "and the servers drop the messages.");
  add_operator_options(verb, flags->connection);
  process::add_site_option(verb, flags->connection.cluster, flags->site, "The site to isolate")
      .required();
  verb.add_flag("--heal", flags->heal, "End the partition and reconnect the site");
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
