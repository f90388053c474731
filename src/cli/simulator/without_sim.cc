// For a program without the simulator: it has no subcommands `sim` and `measure`.
#include "cli/commands.h"

namespace steward::cli {

void add_sim(process::Verb /*app*/, int& /*exit_code*/) {}
void add_measure(process::Verb /*app*/, int& /*exit_code*/) {}

}  // namespace steward::cli
