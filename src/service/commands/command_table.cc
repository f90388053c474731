#include "service/commands/command_table.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "service/commands/command_groups.h"

namespace steward::kv {

// COMMAND shows the rows in this order: first the commands that need no feature, then the others,
// and each of the two sets by name.
std::span<const CommandSpec> commands() {
  static const std::vector<CommandSpec> rows = [] {
    std::vector<CommandSpec> all;
    for (const auto group :
         {algebra_commands(), expiry_commands(), group_commands(), history_commands(),
          key_commands(), list_commands(), member_commands(), message_commands(), pop_commands(),
          script_commands(), search_commands(), sorted_set_commands(), stream_commands(),
          stream_info_commands(), stream_read_commands(), string_commands()}) {
      all.insert(all.end(), group.begin(), group.end());
    }
    std::ranges::sort(all, {}, [](const CommandSpec& spec) {
      return std::pair(spec.feature.has_value(), spec.name);
    });
    return all;
  }();
  return rows;
}

const CommandSpec* find_command(std::string_view name) {
  // Names consist of underscores and of letters, whose cases differ in one bit.
  const auto same = [](char given, char lower) {
    return (given | 0x20) == lower || given == lower;
  };
  const auto slot_of = [](std::string_view text) {
    return 32 * (text.size() % 16) + (text.empty() ? 0 : static_cast<std::uint8_t>(text[0]) % 32U);
  };
  static const auto slots = [&] {
    std::array<std::vector<const CommandSpec*>, 512> all;
    for (const CommandSpec& spec : commands()) all.at(slot_of(spec.name)).push_back(&spec);
    return all;
  }();
  for (const CommandSpec* spec : slots.at(slot_of(name))) {
    if (std::ranges::equal(name, spec->name, same)) return spec;
  }
  return nullptr;
}

CheckedCommand check(const Command& command, Rules rules) {
  const CommandSpec* spec = command.args().empty() ? nullptr : find_command(command.args(0));
  return CheckedCommand::check(spec, command, rules);
}

CheckedRequest check(const Request& request, Rules rules) {
  CheckedRequest checked{request, rules, {}};
  checked.commands.reserve(static_cast<std::size_t>(request.commands_size()));
  for (const Command& command : request.commands())
    checked.commands.push_back(check(command, rules));
  return checked;
}

}  // namespace steward::kv
