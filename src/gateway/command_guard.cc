#include "gateway/command_guard.h"

#include "gateway/local_commands.h"
#include "gateway/login_commands.h"
#include "gateway/subscriber.h"
#include "service/kv/command_table.h"

namespace steward::gateway {
namespace {

// After its first moments, a gateway that cannot reach the cluster goes by its password file.
constexpr Duration kTimeToConnect = 1s;
// It waits longer before it refuses a password, because the rules may have that one.
constexpr Duration kTimeBeforeRefusal = 5s;

bool is_for_admins(const kv::CommandSpec& spec) { return kv::has_word(spec.categories, "admin"); }

}  // namespace

bool CommandGuard::must_wait(const kv::CommandSpec& spec, const kv::Command& command) {
  const auto given = credentials_in(spec.name, command);
  if (!given) return is_for_admins(spec) && awaits_rules();
  if (!shared_.permissions.is_known && given->user == kv::kDefaultUser &&
      shared_.passwords() != nullptr) {
    const bool is_in_file = is_in_password_file(shared_, *given);
    return Clock::now() < shared_.started + (is_in_file ? kTimeToConnect : kTimeBeforeRefusal);
  }
  return awaits_rules() ||
         (!session_.in_transaction && awaits_password_check(shared_, session_, *given));
}

bool CommandGuard::awaits_rules() {
  if (shared_.permissions.is_current) {
    end_of_wait_.reset();
    return false;
  }
  if (!end_of_wait_) end_of_wait_ = Clock::now() + shared_.request_deadline;
  return Clock::now() < *end_of_wait_;
}

std::optional<std::string> CommandGuard::check(const kv::CommandSpec& spec,
                                               const kv::Command& command) {
  if (auto error = check_rules(spec, command)) return error;
  return check_mode(spec, command);
}

std::optional<std::string> CommandGuard::check_queued() {
  if (shared_.permissions.table.empty()) return std::nullopt;
  for (const ParsedCommand& one : session_.queued) {
    const kv::CommandSpec* spec = kv::find_command(one.command.args(0));
    if (spec == nullptr) spec = &find_local(one.command)->spec;
    if (auto error = check(*spec, one.command)) return error;
  }
  return std::nullopt;
}

bool CommandGuard::may_count_keys() const {
  kv::Command command;
  command.add_args("dbsize");
  return !shared_.permissions.permit(session_.login).check(*kv::find_command("dbsize"), command);
}

std::optional<std::string> CommandGuard::check_rules(const kv::CommandSpec& spec,
                                                     const kv::Command& command) {
  if (!shared_.permissions.is_known && is_for_admins(spec)) return std::string(kRulesUnknown);
  const kv::Permit permit = shared_.permissions.permit(session_.login);
  if (permit.is_unlimited() || needs_no_login(spec)) return std::nullopt;
  auto refusal = permit.check(spec, command);
  if (const auto verb = SubscriptionVerb::of(spec.name); verb && verb->joins) {
    for (int i = 1; i < command.args_size() && !refusal; ++i) {
      refusal = permit.check(verb->topic(command.args(i), session_.login));
    }
  }
  if (!refusal) return std::nullopt;
  shared_.acl_log.add(*refusal, user_name(session_.login), session_, session_.in_transaction);
  return kv::error_of(*refusal);
}

std::optional<std::string> CommandGuard::check_mode(const kv::CommandSpec& spec,
                                                    const kv::Command& command) const {
  if (SubscriptionVerb::of(spec.name)) {
    if (!session_.in_transaction) return std::nullopt;
    return "ERR subscriptions cannot change inside MULTI: send this command before or after it";
  }
  if (session_.only_listens() && !kv::has_word("ping quit reset", spec.name)) {
    return "ERR Can't execute '" + std::string(spec.name) +
           "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this "
           "context";
  }
  if (session_.in_transaction && !shared_.permissions.table.users().empty() &&
      credentials_in(spec.name, command)) {
    return "ERR a transaction has one user: log in before MULTI";
  }
  return std::nullopt;
}

}  // namespace steward::gateway
