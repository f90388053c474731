#include <cstdio>
#include <system_error>

#include "cli/commands.h"
#include "process/command_line.h"
#include "process/exit_code.h"
#include "process/output.h"

// For jemalloc. By default a process keeps for ten seconds, and for each thread apart, what a burst
// has left: a fifth of a server's memory while it is being loaded.
const char* malloc_conf = "narenas:2,dirty_decay_ms:1000";

namespace {

constexpr const char* kDescription =
    "Steward is a replicated key-value store for wide-area networks. It stays correct\n"
    "and available when some of its servers crash or are compromised.\n"
    "\n"
    "One TOML file describes a cluster (--cluster). `steward init` writes that file\n"
    "and the keys for your hosts. To set up a cluster by hand:\n"
    "  1. Generate all keys, once, on a trusted machine:\n"
    "       steward keygen --cluster c.toml --out keys\n"
    "  2. Start each server:\n"
    "       steward server --cluster c.toml --keys keys --site 0 --server 0 --data d00\n"
    "  3. Start a gateway for each site:\n"
    "       steward gateway --cluster c.toml --keys keys --site 0 --client gateway-NAME\n"
    "  4. Connect to a gateway with any Redis client:\n"
    "       redis-cli -p PORT\n"
    "  5. Check the health of the cluster:\n"
    "       steward status --cluster c.toml --keys keys\n"
    "\n"
    "`steward SUBCOMMAND --help` explains the options of a subcommand.\n"
    "\n"
    "Exit codes: 0 success, 1 error, 2 no connection, 3 bad input, 5 cluster\n"
    "unhealthy, 128 bad arguments.";

}  // namespace

int main(int argc, char** argv) {
  steward::process::occupy_standard_files();
  int exit_code = steward::process::kExitOk;
  const auto add_verbs = [&exit_code](steward::process::Verb program) {
    steward::cli::add_init(program, exit_code);
    steward::cli::add_keygen(program, exit_code);
    steward::cli::add_keys(program, exit_code);
    steward::cli::add_server(program, exit_code);
    steward::cli::add_gateway(program, exit_code);
    steward::cli::add_status(program, exit_code);
    steward::cli::add_dashboard(program, exit_code);
    steward::cli::add_cluster(program, exit_code);
    steward::cli::add_client(program, exit_code);
    steward::cli::add_gone(program, exit_code);
    steward::cli::add_cut(program, exit_code);
    steward::cli::add_rules(program, exit_code);
    steward::cli::add_maxmemory(program, exit_code);
    steward::cli::add_scripts(program, exit_code);
    steward::cli::add_backup(program, exit_code);
    steward::cli::add_restore(program, exit_code);
    steward::cli::add_verify(program, exit_code);
    steward::cli::add_sim(program, exit_code);
    steward::cli::add_measure(program, exit_code);
    steward::cli::add_graph(program, exit_code);
  };
  try {
    const steward::process::Program program{"steward", kDescription, add_verbs};
    if (const int refused = steward::process::run(program, argc, argv)) exit_code = refused;
  } catch (const std::system_error& failure) {  // of fmt::print
    if (std::ferror(stdout) == 0) throw;
    return steward::process::report_unwritten(failure.code().value());
  }
  return steward::process::finish_answer(exit_code);
}
