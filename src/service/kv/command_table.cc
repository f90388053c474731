#include "service/kv/command_table.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "service/kv/command_groups.h"
#include "service/kv/reply.h"
#include "service/kv/set_options.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

// COMMAND shows the rows in this order: first the commands that need no feature, then the others,
// and each of the two sets by name.
const std::vector<CommandSpec>& all_rows() {
  static const std::vector<CommandSpec> rows = [] {
    std::vector<CommandSpec> all;
    for (const auto group :
         {collection_commands(), expiry_commands(), key_commands(), message_commands(),
          number_commands(), script_commands(), search_commands(), string_commands()}) {
      all.insert(all.end(), group.begin(), group.end());
    }
    std::ranges::sort(all, {}, [](const CommandSpec& spec) {
      return std::pair(spec.feature.has_value(), spec.name);
    });
    return all;
  }();
  return rows;
}

}  // namespace

std::string quotable(std::string_view text, std::size_t max) {
  std::string quoted(text.substr(0, std::min(max, text.find('\0'))));
  std::replace(quoted.begin(), quoted.end(), '\r', ' ');
  std::replace(quoted.begin(), quoted.end(), '\n', ' ');
  return quoted;
}

std::span<const CommandSpec> commands() { return all_rows(); }

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

const CommandSpec* find_command(std::string_view name) {
  // Names are letters only, whose cases differ in one bit.
  const auto same = [](char given, char lower) { return (given | 0x20) == lower; };
  const auto slot_of = [](std::string_view text) {
    return 32 * (text.size() % 16) + (text.empty() ? 0 : static_cast<std::uint8_t>(text[0]) % 32U);
  };
  static const auto slots = [&] {
    std::array<std::vector<const CommandSpec*>, 512> all;
    for (const CommandSpec& spec : all_rows()) all.at(slot_of(spec.name)).push_back(&spec);
    return all;
  }();
  for (const CommandSpec* spec : slots.at(slot_of(name))) {
    if (std::ranges::equal(name, spec->name, same)) return spec;
  }
  return nullptr;
}

std::string unknown_command_error(const Command& command) {
  constexpr std::size_t kQuoted = 128;
  std::string quoted;
  for (int i = 1; i < command.args_size() && quoted.size() < kQuoted; ++i) {
    quoted += "'" + quotable(command.args(i), kQuoted - quoted.size()) + "' ";
  }
  const std::string name = command.args_size() == 0 ? "" : quotable(command.args(0), kQuoted);
  return "unknown command '" + name + "', with args beginning with: " + quoted;
}

std::string arity_error(const CommandSpec& spec) {
  return "wrong number of arguments for '" + std::string(spec.name) + "' command";
}

std::optional<std::string> check_call(const Command& command, Rules rules) {
  const CommandSpec* spec = command.args_size() == 0 ? nullptr : find_command(command.args(0));
  if (spec == nullptr || (spec->feature && !rules.has(*spec->feature))) {
    return "ERR " + unknown_command_error(command);
  }
  if (!spec->accepts(command.args_size())) return "ERR " + arity_error(*spec);
  bool keys_fit = true;
  for_each_key(*spec, command,
               [&](const Bytes& key) { keys_fit &= key.size() <= limits::kMaxKeyBytes; });
  if (!keys_fit) return std::string(kKeyTooLarge);
  for (const Bytes& argument : command.args()) {
    if (argument.size() > limits::kMaxValueBytes) return std::string(kValueTooLarge);
  }
  return std::nullopt;
}

bool is_of_newer_rules(const CommandSpec& spec, const Command& command) {
  if (spec.name != "set" || command.args_size() <= 3) return spec.feature.has_value();
  return !parse_set_options(command, Rules::oldest()) &&
         parse_set_options(command, Rules::newest());
}

int declared_keys(const Command& command, int position) {
  const std::int64_t count = parse_integer(command.args(position)).value_or(0);
  return count >= 0 && count < command.args_size() - position ? static_cast<int>(count) : 0;
}

bool returns_values(const CommandSpec& spec, const Command& command) {
  if (spec.name != "set") return spec.name.starts_with("get") || spec.name == "mget";
  return std::any_of(command.args().begin() + 3, command.args().end(), [](const Bytes& option) {
    return option.size() == 3 && lower_case(option) == "get";
  });
}

}  // namespace steward::kv
