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
    "Steward is a replicated key-value store that survives compromised servers.";

}  // namespace

int main(int argc, char** argv) {
  steward::process::occupy_standard_files();
  int exit_code = steward::process::kExitOk;
  const auto add_verbs = [&exit_code](steward::process::Verb program) {
    program.begin_group("to set up a cluster");
    steward::cli::add_init(program, exit_code);
    steward::cli::add_install(program, exit_code);
    steward::cli::add_uninstall(program, exit_code);
    steward::cli::add_keygen(program, exit_code);
    steward::cli::add_keys(program, exit_code);
    program.begin_group("to run and watch it");
    steward::cli::add_server(program, exit_code);
    steward::cli::add_gateway(program, exit_code);
    steward::cli::add_status(program, exit_code);
    steward::cli::add_ready(program, exit_code);
    steward::cli::add_dashboard(program, exit_code);
    program.begin_group("to change it");
    steward::cli::add_cluster(program, exit_code);
    steward::cli::add_client(program, exit_code);
    steward::cli::add_gone(program, exit_code);
    steward::cli::add_cut(program, exit_code);
    steward::cli::add_rules(program, exit_code);
    steward::cli::add_maxmemory(program, exit_code);
    steward::cli::add_scripts(program, exit_code);
    program.begin_group("to save and check its data");
    steward::cli::add_backup(program, exit_code);
    steward::cli::add_restore(program, exit_code);
    steward::cli::add_verify(program, exit_code);
    program.begin_group("to simulate and analyse");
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
