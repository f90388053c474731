#include <cstdio>
#include <map>
#include <string>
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

std::map<std::string, std::string> labels() {
  return {
      {"init", "Create a cluster's archives"},      {"install", "Install and start archives"},
      {"uninstall", "Remove it from this machine"}, {"keygen", "Generate all keys"},
      {"keys", "Inspect and renew keys"},           {"server", "Run one server"},
      {"gateway", "Serve Redis clients"},           {"status", "Show the cluster's health"},
      {"ready", "Check this host's processes"},     {"dashboard", "Serve a live web page"},
      {"cluster", "Found or change a cluster"},     {"client", "Add or disable client keys"},
      {"gone", "Give up on a site or server"},      {"cut", "Simulate a partition"},
      {"rules", "Show the cluster version"},        {"maxmemory", "Limit the size of the data"},
      {"scripts", "Choose allowed Lua scripts"},    {"acl", "Set who may do what"},
      {"backup", "Save the cluster's data"},        {"restore", "Restore a snapshot"},
      {"verify", "Check a proof or a disk"},        {"sim", "Simulate a cluster"},
      {"measure", "Simulate its performance"},      {"graph", "Trace a compromise"},
      {"events", "Set keyspace notifications"},     {"budget", "Allow larger commands"},
      {"import", "Load from Redis or a backup"},    {"history", "Keep and undo key changes"},
      {"approve", "Approve a pending action"},      {"run", "Run a command as operators"},
      {"log", "Show what operators did"},           {"prove", "Get a signed answer"},
  };
}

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
    steward::cli::add_budget(program, exit_code);
    steward::cli::add_notifications(program, exit_code);
    steward::cli::add_scripts(program, exit_code);
    steward::cli::add_acl(program, exit_code);
    steward::cli::add_run(program, exit_code);
    steward::cli::add_approve(program, exit_code);
    program.begin_group("to save and check its data");
    steward::cli::add_log(program, exit_code);
    steward::cli::add_history(program, exit_code);
    steward::cli::add_backup(program, exit_code);
    steward::cli::add_restore(program, exit_code);
    steward::cli::add_import(program, exit_code);
    steward::cli::add_prove(program, exit_code);
    steward::cli::add_verify(program, exit_code);
    steward::cli::add_graph(program, exit_code);
    program.begin_group("to simulate it");
    steward::cli::add_sim(program, exit_code);
    steward::cli::add_measure(program, exit_code);
  };
  try {
    const steward::process::Program program{"steward", kDescription, add_verbs, labels()};
    if (const int refused = steward::process::run(program, argc, argv)) exit_code = refused;
  } catch (const std::system_error& failure) {  // of fmt::print
    if (std::ferror(stdout) == 0) throw;
    return steward::process::report_unwritten(failure.code().value());
  }
  return steward::process::finish_answer(exit_code);
}
