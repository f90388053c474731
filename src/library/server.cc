#include "steward/server.h"

#include <filesystem>

#include "cli/exit_code.h"
#include "cli/output.h"
#include "cli/server_setup.h"
#include "library/own_service.h"

namespace steward {

int serve(int argc, const char* const* argv, const NewStateMachine& service) {
  cli::occupy_standard_files();
  cli::ServerFlags flags;
  int exit_code = cli::kExitOk;
  const auto run = [&] {
    const auto config = load_cluster_config(flags.cluster);
    const Status fits = config ? library::check_for_own_service(*config) : config.error();
    exit_code =
        fits ? cli::run_server(flags, [&](auto) { return service(); }) : cli::report(fits.error());
  };
  const auto add_verb = [&](cli::Verb program) {
    const cli::Verb verb =
        program.add_subcommand("server", "Run one server until it receives SIGTERM or SIGINT.");
    cli::add_server_options(verb, flags);
    verb.callback(run);
  };
  const cli::Program program{std::filesystem::path(argv[0]).filename(),
                             "A service that Steward replicates.", add_verb};
  return cli::run(program, argc, argv) ? exit_code : cli::kExitBadArguments;
}

}  // namespace steward
