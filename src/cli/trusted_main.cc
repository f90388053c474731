// The program of a trusted node. It links no service, so a flaw in one cannot reach the site's key.

#include "process/command_line.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "process/server_setup.h"
#include "server/trusted/node.h"

// For jemalloc, as in main.cc.
// NOLINTNEXTLINE(misc-use-internal-linkage): jemalloc looks for this symbol.
const char* malloc_conf = "narenas:2,dirty_decay_ms:1000";

namespace {

constexpr const char* kDescription =
    "Run one trusted node of a site with protocol = \"trusted\".\n"
    "A trusted node orders updates, signs for its site and talks to the other sites.\n"
    "It runs no service and keeps only recent updates. The trusted nodes are the\n"
    "site's `servers`, numbered from 0. Its executors have the next numbers, and run\n"
    "`steward server`. With three of each:\n"
    "  steward-trusted --cluster c.toml --keys keys --site 0 --server 0 --data d00\n"
    "  steward server  --cluster c.toml --keys keys --site 0 --server 3 --data d03\n"
    "It logs to standard error unless you give --log-file, and runs until it receives\n"
    "SIGTERM or SIGINT. `steward status` shows it with the rest of the cluster.";

}  // namespace

int main(int argc, char** argv) {
  namespace process = steward::process;
  process::occupy_standard_files();
  process::ServerFlags flags;
  flags.may_end_process = true;
  int exit_code = process::kExitOk;
  const auto equip = [](steward::runtime::ServerHostOptions& options) {
    options.open_server = steward::trusted::open_node;
  };
  const auto add_options = [&](process::Verb program) {
    process::add_node_options(program, flags);
    program.callback([&] { exit_code = process::run_host(flags, {true, equip}); });
  };
  const process::Program program{"steward-trusted", kDescription, add_options};
  const int refused = process::run(program, argc, argv);
  return refused != 0 ? refused : exit_code;
}
