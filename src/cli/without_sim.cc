// For a program without the simulator: it has no subcommands `sim` and `measure`.
#include "cli/commands.h"

namespace steward::cli {

void add_sim(Verb /*app*/, int& /*exit_code*/) {}
void add_measure(Verb /*app*/, int& /*exit_code*/) {}

}  // namespace steward::cli
