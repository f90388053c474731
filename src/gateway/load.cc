#include "gateway/load.h"

#include <algorithm>

#include "service/kv/command_table.h"
#include "service/kv/reply.h"

namespace steward::gateway {
namespace {

constexpr std::size_t kWholeWalk = 16'384;
constexpr std::size_t kPartOfWalk = 2048;
constexpr std::size_t kScript = 64;
constexpr std::size_t kArgumentsPerCommand = 4;

// The size of a collection is unknown here. The scheduler learns it from the size of the replies.
std::size_t weight_on_collections(const kv::CommandSpec& spec, const kv::Command& command) {
  std::size_t keys = 0;
  kv::for_each_key(spec, command, [&keys](const Bytes&) { ++keys; });
  const auto arguments = static_cast<std::size_t>(command.args_size());
  return std::max({std::size_t{1}, keys, arguments / kArgumentsPerCommand});
}

}  // namespace

void Load::add(const kv::Command& command) {
  const kv::CommandSpec& spec = *kv::find_command(command.args(0));
  if (spec.on_collections != nullptr) {
    commands += weight_on_collections(spec, command);
    if (spec.replies_at_length) ++values;
    return;
  }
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
