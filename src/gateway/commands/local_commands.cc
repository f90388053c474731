#include "gateway/commands/local_commands.h"

#include <algorithm>

#include "gateway/commands/acl_commands.h"
#include "gateway/commands/describe.h"
#include "gateway/commands/login_commands.h"
#include "gateway/commands/selection.h"
#include "service/commands/command_table.h"
#include "service/request/reply.h"
#include "service/request/rows.h"
#include "service/request/unsupported.h"

namespace steward::gateway {
namespace {

using kv::lower_case;

void run_ping(const LocalCall& call) {
  if (call.command.args_size() > 2) {
    kv::set_error(call.reply, "ERR wrong number of arguments for 'ping' command");
  } else if (call.session.only_listens()) {
    call.reply.mutable_array()->add_values()->set_bulk("pong");
    call.reply.mutable_array()->add_values()->set_bulk(
        call.command.args_size() == 2 ? call.command.args(1) : "");
  } else if (call.command.args_size() == 2) {
    call.reply.set_bulk(call.command.args(1));
  } else {
    call.reply.set_simple("PONG");
  }
}

void run_echo(const LocalCall& call) { call.reply.set_bulk(call.command.args(1)); }

void run_unwatch(const LocalCall& call) {
  call.session.watched = {};
  kv::set_ok(call.reply);
}

void run_client_getname(const LocalCall& call) {
  kv::set_bulk_or_null(call.reply, call.session.name.empty() ? nullptr : &call.session.name);
}

void run_client_id(const LocalCall& call) {
  kv::set_integer(call.reply, static_cast<std::int64_t>(call.session.id));
}

void run_client_info(const LocalCall& call) {
  call.reply.mutable_verbatim()->set_text(describe_session(call.session, call.shared.host.now()) +
                                          "\n");
}

void run_client_list(const LocalCall& call) {
  if (call.command.args_size() > 2) {
    const std::string filter = lower_case(call.command.args(2));
    const bool is_known = filter == "type" || filter == "id";
    return kv::set_error(call.reply, is_known
                                         ? "ERR Steward does not support the filters of CLIENT LIST"
                                         : kv::kSyntaxError);
  }
  std::string lines;
  for (const auto& [id, session] : call.shared.sessions) {
    lines += describe_session(*session, call.shared.host.now()) + "\n";
    if (lines.size() > limits::kMaxResultBytes) {
      return kv::set_error(call.reply, "ERR the list exceeds 8 MiB: give clients shorter names");
    }
  }
  call.reply.mutable_verbatim()->set_text(lines);
}

// OFF leaves the choice to the gateway, so that no connection can weaken the operator's.
void run_client_linearizable(const LocalCall& call) {
  const std::string mode = lower_case(call.command.args(2));
  if (mode != "on" && mode != "off") return kv::set_error(call.reply, kv::kSyntaxError);
  call.session.linearizable_reads = mode == "on";
  kv::set_ok(call.reply);
}

template <bool kAcceptsLocalReads>
void run_read_choice(const LocalCall& call) {
  call.session.accepts_local_reads = kAcceptsLocalReads;
  kv::set_ok(call.reply);
}

// A gateway with full buffers closes any connection that holds too much of them.
void run_client_no_evict(const LocalCall& call) {
  const std::string mode = lower_case(call.command.args(2));
  if (mode != "on" && mode != "off") return kv::set_error(call.reply, kv::kSyntaxError);
  kv::set_ok(call.reply);
}

// Replies are in order, and a write is acknowledged only once it is replicated, so there is nothing
// left to wait for. The reply is the number that INFO shows.
void run_wait(const LocalCall& call) {
  if (!kv::parse_integer(call.command.args(1))) return kv::set_error(call.reply, kv::kNotAnInteger);
  const auto timeout = kv::parse_integer(call.command.args(2));
  if (!timeout) return kv::set_error(call.reply, "ERR timeout is not an integer or out of range");
  if (*timeout < 0) return kv::set_error(call.reply, "ERR timeout is negative");
  kv::set_integer(call.reply, 0);
  if (!call.shared.backend_facts) return;
  for (const auto& [name, value] : call.shared.backend_facts()) {
    if (name == "steward_write_replicas")
      kv::set_integer(call.reply, kv::parse_integer(value).value());
  }
}

namespace rows {

using namespace kv::row;

constexpr kv::Flags kConnectionFlags{kNoScript, kLoading, kStale};
constexpr kv::Flags kControlFlags{kNoScript, kLoading, kStale, kFast, kAllowBusy};
constexpr kv::Flags kAdminFlags{kAdmin, kNoScript, kLoading, kStale};
constexpr kv::Flags kLoginFlags{kNoScript, kLoading, kStale, kFast, kNoAuth, kAllowBusy};
constexpr kv::Flags kHelpFlags{kLoading, kStale};
constexpr kv::Subject kOnCommands = kOnServer + kv::Category::kConnection;
constexpr kv::Subject kOnCluster{"cluster", kv::Category::kConnection};
constexpr std::string_view kOnlyOperators = "Is refused, because operators use `steward acl`";

constexpr LocalCommand local(std::string_view name, int arity, Action action, kv::Subject subject,
                             kv::Flags flags, kv::EnumSet<Trait> traits, std::string_view since,
                             std::string_view summary, std::string_view arguments = {}) {
  const kv::CommandSpec spec(name, arity, kv::AnsweredByGateway(), kInEveryVersion, subject, flags,
                             on(kv::Target::kNoData), kShortReply, kv::Work::kPlain, kNoEvent,
                             {since, "O(1)", summary});
  return {spec, action, traits, arguments};
}

constexpr LocalCommand subscription(SubscriptionVerb verb, std::string_view summary) {
  return local(verb.name, verb.joins ? -2 : -1, verb, kOnMessages,
               {kPubSub, kNoScript, kLoading, kStale}, {Trait::kServesSubscribers}, "2.0.0",
               summary);
}

constexpr LocalCommand kLocalCommands[] = {
    local("acl", -2, OnlySubcommands(), kOnServer, {}, {}, "6.0.0",
          "A container for commands on access rules"),
    local("acl|cat", -2, run_acl_cat, kOnServer, kConnectionFlags, {}, "6.0.0",
          "Lists the categories, or the commands of one", "[<category>]"),
    local("acl|deluser", -3, refuse_acl_change, kOnServer, kAdminFlags, {}, "6.0.0",
          kOnlyOperators),
    local("acl|getuser", 3, run_acl_getuser, kOnServer, kAdminFlags, {}, "6.0.0",
          "Returns the rule of a user", "<username>"),
    local("acl|help", 2, run_help, kOnServer, kHelpFlags, {}, "6.0.0", "Prints this help"),
    local("acl|list", 2, run_acl_list, kOnServer, kAdminFlags, {}, "6.0.0",
          "Lists the users with their rules"),
    local("acl|load", 2, refuse_acl_change, kOnServer, kAdminFlags, {}, "6.0.0", kOnlyOperators),
    local("acl|log", -2, Inquiry::kAclLog, kOnServer, kAdminFlags, {}, "6.0.0",
          "Lists or forgets the latest refusals at this gateway", "[<count> | RESET]"),
    local("acl|save", 2, refuse_acl_change, kOnServer, kAdminFlags, {}, "6.0.0", kOnlyOperators),
    local("acl|setuser", -3, refuse_acl_change, kOnServer, kAdminFlags, {}, "6.0.0",
          kOnlyOperators),
    local("acl|users", 2, run_acl_users, kOnServer, kAdminFlags, {}, "6.0.0",
          "Lists the names of the users"),
    local("acl|whoami", 2, run_acl_whoami, kOnServer, kConnectionFlags, {}, "6.0.0",
          "Returns the user of the connection"),
    local("auth", -2, LoginCommand{run_auth, credentials_of_auth}, kOnConnections, kLoginFlags,
          {Trait::kChangesUser}, "1.0.0", "Tells the connection's password"),
    local("client", -2, OnlySubcommands(), {"connection", {}}, {}, {}, "2.4.0",
          "A container for commands on connections"),
    local("client|getname", 2, run_client_getname, kOnConnections, kConnectionFlags, {}, "2.6.9",
          "Returns the name of the connection"),
    local("client|help", 2, run_help, kOnConnections, kHelpFlags, {}, "5.0.0", "Prints this help"),
    local("client|id", 2, run_client_id, kOnConnections, kConnectionFlags, {}, "5.0.0",
          "Returns the number of the connection"),
    local("client|info", 2, run_client_info, kOnConnections, kConnectionFlags, {}, "6.2.0",
          "Describes the connection"),
    local("client|linearizable", 3, run_client_linearizable, kOnConnections, kConnectionFlags, {},
          "7.0.0", "Makes the reads of this connection linearizable", "(ON|OFF)"),
    local("client|list", -2, run_client_list, kOnConnections, kAdminFlags, {}, "2.4.0",
          "Describes every connection of this gateway"),
    local("client|no-evict", 3, run_client_no_evict, kOnConnections, kAdminFlags, {}, "7.0.0",
          "Is accepted, but does not protect the connection from eviction", "(ON|OFF)"),
    local("client|setinfo", 4, run_client_setinfo, kOnConnections, kConnectionFlags, {}, "7.2.0",
          "Notes the client library's name or version", "(LIB-NAME|LIB-VER) <value>"),
    local("client|setname", 3, run_client_setname, kOnConnections, kConnectionFlags,
          {Trait::kChangesUser}, "2.6.9", "Names the connection", "<name>"),
    local("command", -1, run_command, kOnCommands, kHelpFlags, {}, "2.8.13",
          "Describes every command"),
    local("command|count", 2, run_command_count, kOnCommands, kHelpFlags, {}, "2.8.13",
          "Counts the commands"),
    local("command|docs", -2, run_command_docs, kOnCommands, kHelpFlags, {}, "7.0.0",
          "Documents commands", "[<command-name> ...]"),
    local("command|getkeys", -3, run_command_getkeys, kOnCommands, kHelpFlags, {}, "2.8.13",
          "Returns the keys in a command", "<full-command>"),
    local("command|help", 2, run_help, kOnCommands, kHelpFlags, {}, "5.0.0", "Prints this help"),
    local("command|info", -2, run_command_info, kOnCommands, kHelpFlags, {}, "2.8.13",
          "Describes some commands", "[<command-name> ...]"),
    local("command|list", -2, run_command_list, kOnCommands, kHelpFlags, {}, "7.0.0",
          "Lists the names of the commands"),
    local("config", -2, OnlySubcommands(), kOnServer, {}, {}, "2.0.0",
          "A container for commands on settings"),
    local("config|get", -3, Inquiry::kConfigGet, kOnServer, kAdminFlags, {}, "2.0.0",
          "Returns settings of the gateway", "<pattern> [<pattern> ...]"),
    local("config|help", 2, run_help, kOnServer, kHelpFlags, {}, "5.0.0", "Prints this help"),
    local("config|set", -4, Inquiry::kConfigSet, kOnServer, kAdminFlags, {}, "2.0.0",
          "Changes settings of the gateway", "<directive> <value>"),
    local("discard", 1, Control::kDiscard, kOnTransactions, kControlFlags, {Trait::kEndsWatching},
          "2.0.0", "Forgets a transaction"),
    local("echo", 2, run_echo, kOnConnections, {kLoading, kStale, kFast}, {}, "1.0.0",
          "Returns its argument"),
    local("exec", 1, Control::kExec, kOnTransactions, {kNoScript, kLoading, kStale, kSkipSlowLog},
          {Trait::kEndsWatching}, "1.2.0", "Executes a transaction, as one update"),
    local("hello", -1, LoginCommand{run_hello, credentials_of_hello}, kOnConnections, kLoginFlags,
          {Trait::kChangesUser}, "6.0.0", "Chooses the version of the protocol"),
    local("info", -1, Inquiry::kInfo, kOnServer + kv::Category::kDangerous, kHelpFlags, {}, "1.0.0",
          "Describes the gateway and the cluster behind it"),
    local("multi", 1, Control::kMulti, kOnTransactions, kControlFlags, {}, "1.2.0",
          "Begins a transaction"),
    local("ping", -1, run_ping, kOnConnections, {kFast}, {Trait::kServesSubscribers}, "1.0.0",
          "Returns PONG or its argument"),
    local("prove", -3, Inquiry::kProve, kOnServer + kv::Category::kRead, {kNoScript}, {}, "7.0.0",
          "Returns the reply to a read with the signatures of the servers"),
    subscription({.name = "psubscribe", .joins = true, .of_patterns = true},
                 "Subscribes to the channels that match patterns"),
    subscription({.name = "punsubscribe", .of_patterns = true}, "Ends subscriptions to patterns"),
    local("quit", -1, Control::kQuit, kOnConnections, kLoginFlags, {Trait::kServesSubscribers},
          "1.0.0", "Closes the connection"),
    local("readonly", 1, run_read_choice<true>, kOnCluster, {kLoading, kStale, kFast}, {}, "3.0.0",
          "Lets this connection read from its own site, which may lag"),
    local("readwrite", 1, run_read_choice<false>, kOnCluster, {kLoading, kStale, kFast}, {},
          "3.0.0", "Undoes READONLY"),
    local(
        "reset", 1, Control::kReset, kOnConnections, kLoginFlags,
        {Trait::kEndsWatching, Trait::kChangesView, Trait::kChangesUser, Trait::kServesSubscribers},
        "6.2.0", "Makes the connection as if it were new"),
    local("select", 2, run_select, kOnConnections, {kLoading, kStale, kFast},
          {Trait::kChangesView, Trait::kNamesDatabase}, "1.0.0",
          "Selects a database; there is only 0"),
    subscription({.name = "subscribe", .joins = true}, "Subscribes to channels"),
    subscription({.name = "unsubscribe"}, "Ends subscriptions to channels"),
    local("unwatch", 1, run_unwatch, kOnTransactions, kControlFlags, {Trait::kEndsWatching},
          "2.2.0", "Forgets the watched keys"),
    local("wait", 3, run_wait, {"generic", kv::Category::kConnection}, {kNoScript}, {}, "3.0.0",
          "Returns how many replicas have every acknowledged write"),
};

}  // namespace rows

using rows::kLocalCommands;

CommandRow find_row(std::string_view name) {
  for (const LocalCommand& row : kLocalCommands) {
    if (row.spec.name == name) return {&row.spec, &row};
  }
  return {};
}

// The rows of its subcommands follow a container.
bool is_container(const LocalCommand& row) {
  const LocalCommand* next = &row + 1;
  return next != std::end(kLocalCommands) && next->spec.name.find('|') != std::string_view::npos;
}

// Clients cannot name the commands that only gateways send, or a subcommand in one word.
CommandRow row_called(std::string_view name) {
  const kv::CommandSpec* spec = kv::find_command(name);
  if (spec != nullptr && spec->stands_for.empty()) return {spec};
  const std::string lower = lower_case(name);
  return lower.find('|') == std::string::npos ? find_row(lower) : CommandRow();
}

// As Redis quotes it in the error.
std::string unknown_subcommand_error(const kv::CommandSpec& container,
                                     std::string_view subcommand) {
  const std::string name = upper_case(container.name);
  const std::string_view quoted =
      subcommand.substr(0, std::min<std::size_t>(128, subcommand.find('\0')));
  return "ERR unknown subcommand '" + std::string(quoted) + "'. Try " + name + " HELP.";
}

// It begins like Redis' error, by which libraries recognise a server that lacks a command.
std::optional<std::string> unsupported_error(const kv::Command& command,
                                             const kv::CommandSpec* container) {
  const bool is_sub = container != nullptr;
  const std::string word = command.args(is_sub ? 1 : 0).substr(0, 64);
  const std::string prefix = is_sub ? std::string(container->name) + "|" : "";
  const std::string name = prefix + lower_case(word);
  if (!kv::is_unsupported(name) && !kv::has_word("acl|dryrun acl|genpass", name))
    return std::nullopt;
  return std::string("ERR unknown ") + (is_sub ? "subcommand '" : "command '") + word +
         "': Steward does not support it";
}

// A row of the store has the arity of the subcommands that it supports.
std::string wrong_arity_error(const kv::CommandSpec& spec, const kv::Command& command) {
  if (spec.subcommands.empty() || command.args_size() < 2) return "ERR " + kv::arity_error(spec);
  const std::string word = kv::quotable(command.args(1), 64);
  if (!kv::has_word(spec.subcommands, lower_case(word))) {
    return "ERR " + kv::unsupported_subcommand_error(command);
  }
  return "ERR wrong number of arguments for '" + std::string(spec.name) + "|" + lower_case(word) +
         "' command";
}

}  // namespace

std::span<const LocalCommand> local_commands() { return kLocalCommands; }

CommandRow look_up(const kv::Command& command) {
  const CommandRow row = row_called(command.args(0));
  if (row.local == nullptr || command.args_size() < 2 || !is_container(*row.local)) return row;
  return find_row(std::string(row.spec->name) + "|" + lower_case(command.args(1)));
}

std::optional<std::string> check_command(CommandRow row, const kv::Command& command) {
  if (row.spec == nullptr) {
    const kv::CommandSpec* container = find_any(command.args(0));
    if (auto error = unsupported_error(command, container)) return error;
    if (container == nullptr) return "ERR " + kv::unknown_command_error(command);
    return unknown_subcommand_error(*container, command.args(1));
  }
  if (!row.spec->accepts(command.args_size())) return wrong_arity_error(*row.spec, command);
  if (row.local != nullptr) return std::nullopt;
  const auto checked = kv::CheckedCommand::check(row.spec, command, Rules::newest());
  return checked.is_valid() ? std::nullopt : std::optional(checked.error());
}

std::vector<const kv::CommandSpec*> all_commands() {
  std::vector<const kv::CommandSpec*> specs;
  for (const kv::CommandSpec& spec : kv::commands()) {
    if (spec.stands_for.empty()) specs.push_back(&spec);
  }
  for (const LocalCommand& row : kLocalCommands) {
    if (row.spec.name.find('|') == std::string_view::npos) specs.push_back(&row.spec);
  }
  return specs;
}

const kv::CommandSpec* find_any(std::string_view name) { return row_called(name).spec; }

}  // namespace steward::gateway
