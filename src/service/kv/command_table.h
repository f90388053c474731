// The commands of the key-value service, and the errors that every command shares.
#pragma once

#include <span>
#include <string>

#include "service/kv/command_spec.h"

namespace steward::kv {

std::span<const CommandSpec> commands();

// Lower case of ASCII letters, as command names are compared.
std::string lower_case(std::string_view text);

// In any case. nullptr when the service has no such command.
const CommandSpec* find_command(std::string_view name);

// As much of an argument as Redis quotes: up to `max` bytes or its first NUL, on one line.
std::string quotable(std::string_view text, std::size_t max);

// Redis' texts, without "ERR ". The unknown-command error quotes up to 128 bytes of what came.
std::string unknown_command_error(const Command& command);
std::string arity_error(const CommandSpec& spec);

// What can be said against a command before it runs: unknown under these rules, wrong number of
// arguments, a key or value beyond limits.h. nullopt when there is nothing; the text then starts
// with its code.
std::optional<std::string> check_call(const Command& command, Rules rules);

// Whether it is unknown to older rules, or has an option that is.
bool is_of_newer_rules(const CommandSpec& spec, const Command& command);
// How many keys follow the number at this position, or 0 if the number is wrong.
int declared_keys(const Command& command, int position = 2);
bool returns_values(const CommandSpec& spec, const Command& command);  // one for each of its keys

// Whether a command that writes leaves this one of its arguments unchanged.
inline bool only_reads(const CommandSpec& spec, const Command& command, const Bytes& key) {
  if (spec.stores()) return &key != &command.args(1);
  return spec.name == "copy" && &key == &command.args(1);
}

// Calls visit(key) for every key of a command that `spec` accepts.
template <class Visit>
void for_each_key(const CommandSpec& spec, const Command& command, Visit visit) {
  const int last = spec.last_key < 0 ? command.args_size() + spec.last_key : spec.last_key;
  for (int i = spec.first_key; i > 0 && i <= last; i += spec.key_step) visit(command.args(i));
  const int count_at = spec.runs_script() ? 2 : spec.key_count_at;
  const int declared = count_at == 0 ? 0 : declared_keys(command, count_at);
  for (int i = 1; i <= declared; ++i) visit(command.args(count_at + i));
}

}  // namespace steward::kv
