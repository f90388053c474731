#include "gateway/load.h"

#include <algorithm>

#include "service/kv/command_table.h"
#include "service/kv/reply.h"

namespace steward::gateway {
namespace {

constexpr std::size_t kWholeWalk = 16'384;
constexpr std::size_t kPartOfWalk = 2048;

bool returns_values(std::string_view name, const kv::Command& command) {
  if (name != "set") {
    return name.starts_with("get") || name == "mget" || name == "keys" || name == "scan";
  }
  return std::any_of(command.args().begin() + 3, command.args().end(), [](const Bytes& option) {
    return option.size() == 3 && kv::lower_case(option) == "get";
  });
}

}  // namespace

void Load::add(const kv::Command& command) {
  const kv::CommandSpec& spec = *kv::find_command(command.args(0));
  const auto keys =
      static_cast<std::size_t>(spec.last_key < 0 ? (command.args_size() - 1) / spec.key_step : 1);
  if (spec.name == "keys" || spec.name == "flushall") {
    commands += kWholeWalk;
  } else {
    commands += spec.name == "scan" ? kPartOfWalk : keys;
  }
  if (returns_values(spec.name, command)) values += keys;
}

}  // namespace steward::gateway
