#include "steward/server.h"

#include <filesystem>

#include "library/own_service.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "process/service_setup.h"

namespace steward {

int serve(int argc, const char* const* argv, const NewStateMachine& service) {
  process::occupy_standard_files();
  process::ServerFlags flags;
  int exit_code = process::kExitOk;
  const auto run = [&] {
    const auto config = load_cluster_config(flags.cluster);
    const Status fits = config ? library::check_for_own_service(*config) : config.error();
    exit_code = fits ? process::run_server(flags, [&](auto) { return service(); })
                     : process::report(fits.error());
  };
  const auto add_verb = [&](process::Verb program) {
    const process::Verb verb =
        program.add_subcommand("server", "Run one server until it receives SIGTERM or SIGINT.");
    process::add_server_options(verb, flags);
    verb.callback(run);
  };
  const process::Program program{std::filesystem::path(argv[0]).filename(),
                                 "A service that Steward replicates.", add_verb};
  const int refused = process::run(program, argc, argv);
  return refused != 0 ? refused : exit_code;
}

}  // namespace steward
