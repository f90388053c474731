#include "service/request/checked_command.h"

#include "service/request/history_stream.h"
#include "service/request/reply.h"
#include "service/request/stream_read.h"
#include "service/request/words.h"
#include "wire/limits.h"

namespace steward::kv {

int declared_keys(const Command& command, int position) {
  const std::int64_t count = parse_integer(command.args(position)).value_or(0);
  return count >= 0 && count < command.args_size() - position ? static_cast<int>(count) : 0;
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

std::string unsupported_subcommand_error(const Command& command) {
  return "unknown subcommand '" + quotable(command.args(1), 64) + "': Steward does not support it";
}

CheckedCommand CheckedCommand::check(const CommandSpec* spec, const Command& command, Rules rules) {
  if (spec == nullptr || (spec->feature && !rules.has(*spec->feature))) {
    return {command, nullptr, Problem::kUnknown};
  }
  if (!spec->accepts(command.args_size())) return {command, spec, Problem::kArity};
  CheckedCommand checked(*spec, command, rules);
  for (const Bytes& argument : command.args()) {
    if (argument.size() > limits::kMaxValueBytes) checked.problem_ = Problem::kLongValue;
  }
  checked.for_each_key([&checked](const Bytes& key, const Use& /*use*/) {
    if (key.size() > limits::kMaxKeyBytes) checked.problem_ = Problem::kLongKey;
  });
  return checked;
}

CheckedCommand::CheckedCommand(const CommandSpec& spec, const Command& command, Rules rules)
    : command_(&command),
      spec_(&spec),
      form_{.of_first_key = spec.keys.of_first,
            .on_members = spec.keys.on_members,
            .reply = spec.reply,
            .is_newer = spec.feature.has_value(),
            .affects_all_keys = spec.is_on(Target::kAllKeys) && spec.writes()} {
  STEWARD_CHECK(spec.accepts(command.args_size()));
  if (spec.keys.count_at != 0) {
    first_movable_key_ = spec.keys.count_at + 1;
    movable_keys_ = declared_keys(command, spec.keys.count_at);
  } else if (spec.keys.streams_from != 0) {
    const StreamRead read = StreamRead::parse(spec, command);
    first_movable_key_ = read.first_key;
    movable_keys_ = read.keys;
  }
  if (spec.type == KeyType::kStream && !spec.writes()) {
    for_each_key([this](const Bytes& key, const Use& /*use*/) {
      if (prefix_of_history_stream(key)) form_.past = Past::kStream;
    });
  }
  if (spec.refine != nullptr) spec.refine(command, rules, form_);
}

std::string CheckedCommand::error() const {
  STEWARD_CHECK(!is_valid());
  if (problem_ == Problem::kUnknown) return "ERR " + unknown_command_error(*command_);
  if (problem_ == Problem::kArity) return "ERR " + arity_error(*spec_);
  return std::string(problem_ == Problem::kLongKey ? kKeyTooLarge : kValueTooLarge);
}

std::size_t CheckedCommand::count_keys() const {
  std::size_t count = 0;
  for_each_key([&count](const Bytes& /*key*/, const Use& /*use*/) { ++count; });
  return count;
}

}  // namespace steward::kv
