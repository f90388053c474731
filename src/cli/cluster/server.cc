#include <memory>

#include "cli/commands.h"
#include "process/service_setup.h"

namespace steward::cli {

void add_server(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<process::ServerFlags>();
  flags->may_end_process = true;
  const process::Verb verb = app.add_subcommand(
      "server",
      "Run one server of the cluster.\n"
      "When you restart a server with the same --data, it replays its log, fetches what\n"
      "it missed from its peers, and rejoins the cluster. It logs to standard error\n"
      "unless you give --log-file, and runs until it receives SIGTERM or SIGINT. It then\n"
      "hands its roles to its peers, unless a second signal stops it at once.");
  process::add_server_options(verb, *flags);
  verb.callback([flags, &exit_code] { exit_code = process::run_server(*flags); });
}

}  // namespace steward::cli
