#include "gateway/load.h"

#include "service/kv/command_table.h"
#include "service/kv/reply.h"

namespace steward::gateway {
namespace {

constexpr std::size_t kWholeWalk = 16'384;
constexpr std::size_t kPartOfWalk = 2048;
constexpr std::size_t kScript = 64;

}  // namespace

void Load::add(const kv::Command& command) {
  const kv::CommandSpec& spec = *kv::find_command(command.args(0));
  const auto keys =
      static_cast<std::size_t>(spec.last_key < 0 ? (command.args_size() - 1) / spec.key_step : 1);
  if (spec.name == "keys" || spec.name.starts_with("flush")) {
    commands += kWholeWalk;
  } else {
    commands += spec.name == "scan" ? kPartOfWalk : spec.runs_script() ? kScript : keys;
  }
  if (spec.searches || spec.runs_script() || kv::returns_values(spec, command)) values += keys;
}

}  // namespace steward::gateway
