#include "gateway/commands/command_guard.h"

#include "gateway/commands/describe.h"
#include "gateway/commands/replies.h"
#include "gateway/login/logins.h"
#include "service/commands/command_table.h"
#include "service/messages/topic_limits.h"
#include "wire/founding_advice.h"

namespace steward::gateway {
namespace {

// After its first moments, a gateway that cannot reach the cluster goes by its password file, and
// answers INFO alone.
constexpr Duration kTimeToConnect = 1s;
// It waits longer before it refuses a password, because the rules may have that one.
constexpr Duration kTimeBeforeRefusal = 5s;

bool is_for_admins(const kv::CommandSpec& spec) { return spec.flags.has(kv::Flag::kAdmin); }

std::optional<Credentials> credentials_in(const ParsedCommand& parsed) {
  const auto* login = parsed.row.as<LoginCommand>();
  return login == nullptr ? std::nullopt : login->credentials(parsed.command);
}

// A word such as "+select|0" treats the number of a database like a subcommand.
bool allows_named_database(const kv::Permit& permit, const ParsedCommand& parsed) {
  if (!parsed.row.has(Trait::kNamesDatabase)) return false;
  kv::CommandSpec narrowed = *parsed.row.spec;
  const std::string name = std::string(narrowed.name) + "|" + parsed.command.args(1);
  narrowed.name = name;
  return kv::allows_one_database("+" + name) && !permit.check({narrowed, parsed.command});
}

bool allows_dbsize(const kv::Permit& permit) {
  kv::Command command;
  command.add_args("dbsize");
  return !permit.check(kv::check(command));
}

}  // namespace

bool CommandGuard::must_wait(const ParsedCommand& parsed) {
  if (parsed.row.is(Inquiry::kInfo)) {
    return shared_.host.now() < shared_.started + kTimeToConnect && !shared_.reaches_cluster() &&
           has_sections_of_cluster(parsed.command);
  }
  const auto given = credentials_in(parsed);
  if (!given) return is_for_admins(*parsed.row.spec) && awaits_rules();
  if (!shared_.permissions.is_known && given->user == kv::kDefaultUser &&
      shared_.passwords() != nullptr) {
    const bool is_in_file = is_in_password_file(shared_, *given);
    return shared_.host.now() <
           shared_.started + (is_in_file ? kTimeToConnect : kTimeBeforeRefusal);
  }
  return awaits_rules() ||
         (!session_.transaction.is_open() && awaits_password_check(shared_, session_, *given));
}

bool CommandGuard::awaits_rules() {
  if (shared_.permissions.is_current) {
    end_of_wait_.reset();
    return false;
  }
  if (!end_of_wait_) end_of_wait_ = shared_.host.now() + shared_.request_deadline;
  return shared_.host.now() < *end_of_wait_;
}

std::optional<std::string> CommandGuard::check(const ParsedCommand& parsed) {
  if (auto error = check_rules(parsed)) return error;
  return check_mode(parsed);
}

std::optional<std::string> CommandGuard::check_queued() {
  if (shared_.permissions.table.empty()) return std::nullopt;
  for (const ParsedCommand& one : session_.transaction.commands()) {
    if (auto error = check(one)) return error;
  }
  return std::nullopt;
}

std::optional<std::string> CommandGuard::check_founding(const ParsedCommand& parsed) const {
  const CommandRow& row = parsed.row;
  const bool needs_cluster =
      row.local == nullptr || is_for_admins(*row.spec) || row.as<SubscriptionVerb>() != nullptr;
  if (!needs_cluster || !shared_.awaits_founding()) return std::nullopt;
  return error_text(wire::unfounded_error(), /*wrote=*/false);
}

bool CommandGuard::user_may_count_keys() const {
  return allows_dbsize(shared_.permissions.permit(session_.login));
}

bool CommandGuard::gateway_may_count_keys() const {
  return allows_dbsize(shared_.permissions.table.permit_of_key(""));
}

std::optional<std::string> CommandGuard::check_rules(const ParsedCommand& parsed) {
  const kv::CommandSpec& spec = *parsed.row.spec;
  const kv::Command& command = parsed.command;
  if (!shared_.permissions.is_known && is_for_admins(spec)) return std::string(kRulesUnknown);
  const kv::Permit permit = shared_.permissions.permit(session_.login);
  if (permit.is_unlimited() || needs_no_login(spec)) return std::nullopt;
  auto refusal = permit.check({spec, command});
  if (const auto* verb = parsed.row.as<SubscriptionVerb>(); verb != nullptr && verb->joins) {
    for (int i = 1; i < command.args_size() && !refusal; ++i) {
      refusal = kv::check_permission(permit, verb->topic(command.args(i), session_.login),
                                     Rules::newest());
    }
  }
  if (!refusal || allows_named_database(permit, parsed)) return std::nullopt;
  shared_.acl_log.add(*refusal, user_name(session_.login), session_,
                      session_.transaction.is_open());
  return kv::error_of(*refusal);
}

std::optional<std::string> CommandGuard::check_mode(const ParsedCommand& parsed) const {
  if (parsed.row.as<SubscriptionVerb>() != nullptr && session_.transaction.is_open()) {
    return "ERR subscriptions cannot change inside MULTI: send this command before or after it";
  }
  if (session_.only_listens() && !parsed.row.has(Trait::kServesSubscribers)) {
    return "ERR Can't execute '" + std::string(parsed.row.spec->name) +
           "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this "
           "context";
  }
  if (session_.transaction.is_open() && !shared_.permissions.table.users().empty() &&
      credentials_in(parsed)) {
    return "ERR a transaction has one user: log in before MULTI";
  }
  return std::nullopt;
}

}  // namespace steward::gateway
