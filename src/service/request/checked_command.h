// A command together with its row, and with all that follows from the two before it runs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/check.h"
#include "service/request/command_spec.h"

namespace steward::kv {

// How many keys follow the number at this position, or 0 if the number is wrong.
int declared_keys(const Command& command, int position);

// Redis' texts, without "ERR ". The first quotes up to 128 bytes of the arguments.
std::string unknown_command_error(const Command& command);
std::string arity_error(const CommandSpec& spec);
// Redis may have this subcommand, so the text differs from its own.
std::string unsupported_subcommand_error(const Command& command);

// It points to the command, which has to stay as and where it is.
class CheckedCommand {
 public:
  enum class Problem : std::uint8_t { kNone, kUnknown, kArity, kLongKey, kLongValue };

  // `spec` is null if no row has the command's name.
  static CheckedCommand check(const CommandSpec* spec, const Command& command, Rules rules);
  // This is for a command that has passed, and has been moved or queued since.
  CheckedCommand(const CommandSpec& spec, const Command& command, Rules rules = Rules::newest());
  CheckedCommand(const CommandSpec&, Command&&, Rules = Rules::newest()) = delete;

  bool is_valid() const { return problem_ == Problem::kNone; }
  Problem problem() const { return problem_; }
  std::string error() const;  // It is the reply to an invalid command.
  const Command& command() const { return *command_; }
  bool writes() const { return is_valid() && spec_->writes(); }

  // The rest needs a known command with the right number of arguments.
  const CommandSpec& spec() const {
    STEWARD_CHECK(spec_ != nullptr);
    return *spec_;
  }
  const Form& form() const { return form_; }
  std::size_t count_keys() const;

  // Calls visit(key, use) for each key.
  template <class Visit>
  void for_each_key(Visit visit) const {
    const Keys& keys = spec().keys;
    const int last = keys.last < 0 ? command_->args_size() + keys.last : keys.last;
    for (int i = keys.first; i > 0 && i <= last; i += keys.step) {
      visit(command_->args(i), i == keys.first ? form_.of_first_key : keys.of_others);
    }
    for (int i = 0; i < movable_keys_; ++i) {
      visit(command_->args(first_movable_key_ + i), keys.of_others);
    }
  }

 private:
  CheckedCommand(const Command& command, const CommandSpec* spec, Problem problem)
      : command_(&command), spec_(spec), problem_(problem) {}

  const Command* command_;
  const CommandSpec* spec_;
  Problem problem_ = Problem::kNone;
  int first_movable_key_ = 0;
  int movable_keys_ = 0;
  Form form_;
};

struct CheckedRequest {
  const Request& request;
  Rules rules;
  std::vector<CheckedCommand> commands;  // Invalid ones keep their places.
};

}  // namespace steward::kv
