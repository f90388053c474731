#include "gateway/local_commands.h"

#include <algorithm>

#include "gateway/acl_commands.h"
#include "gateway/colliding_arguments.h"
#include "gateway/config_commands.h"
#include "gateway/describe.h"
#include "gateway/login_commands.h"
#include "gateway/selection.h"
#include "service/kv/command_table.h"
#include "service/kv/reply.h"
#include "service/kv/unsupported.h"

namespace steward::gateway {
namespace {

using kv::lower_case;

void run_ping(Shared& /*shared*/, Session& session, const kv::Command& command, kv::Value& reply) {
  if (command.args_size() > 2) {
    kv::set_error(reply, "ERR wrong number of arguments for 'ping' command");
  } else if (session.only_listens()) {
    reply.mutable_array()->add_values()->set_bulk("pong");
    reply.mutable_array()->add_values()->set_bulk(command.args_size() == 2 ? command.args(1) : "");
  } else if (command.args_size() == 2) {
    reply.set_bulk(command.args(1));
  } else {
    reply.set_simple("PONG");
  }
}

void run_echo(Shared& /*shared*/, Session& /*session*/, const kv::Command& command,
              kv::Value& reply) {
  reply.set_bulk(command.args(1));
}

void run_unwatch(Shared& /*shared*/, Session& session, const kv::Command& /*command*/,
                 kv::Value& reply) {
  session.watched = {};
  kv::set_ok(reply);
}

void run_client_getname(Shared& /*shared*/, Session& session, const kv::Command& /*command*/,
                        kv::Value& reply) {
  kv::set_bulk_or_null(reply, session.name.empty() ? nullptr : &session.name);
}

void run_client_id(Shared& /*shared*/, Session& session, const kv::Command& /*command*/,
                   kv::Value& reply) {
  kv::set_integer(reply, static_cast<std::int64_t>(session.id));
}

void run_client_info(Shared& /*shared*/, Session& session, const kv::Command& /*command*/,
                     kv::Value& reply) {
  reply.mutable_verbatim()->set_text(describe_session(session) + "\n");
}

void run_client_list(Shared& shared, Session& /*session*/, const kv::Command& command,
                     kv::Value& reply) {
  if (command.args_size() > 2) {
    const std::string filter = lower_case(command.args(2));
    const bool is_known = filter == "type" || filter == "id";
    return kv::set_error(reply, is_known ? "ERR Steward does not support the filters of CLIENT LIST"
                                         : kv::kSyntaxError);
  }
  std::string lines;
  for (const auto& [id, session] : shared.sessions) {
    lines += describe_session(*session) + "\n";
    if (lines.size() > limits::kMaxResultBytes) {
      return kv::set_error(reply, "ERR the list exceeds 8 MiB: give clients shorter names");
    }
  }
  reply.mutable_verbatim()->set_text(lines);
}

// Nothing is ever evicted here, so either answer is the truth.
void run_client_no_evict(Shared& /*shared*/, Session& /*session*/, const kv::Command& command,
                         kv::Value& reply) {
  const std::string mode = lower_case(command.args(2));
  if (mode != "on" && mode != "off") return kv::set_error(reply, kv::kSyntaxError);
  kv::set_ok(reply);
}

constexpr std::string_view kConnectionFlags = "noscript loading stale";
constexpr std::string_view kControlFlags = "noscript loading stale fast allow_busy";
constexpr std::string_view kSlowConnection = "slow connection";
constexpr std::string_view kAdminFlags = "admin noscript loading stale";
constexpr std::string_view kSlowAdmin = "admin slow dangerous";
constexpr std::string_view kSubscriberFlags = "pubsub noscript loading stale";
constexpr std::string_view kOnlyOperators = "Is refused, because operators use `steward acl`";

constexpr LocalCommand local(std::string_view name, int arity, std::string_view flags,
                             std::string_view categories, std::string_view group,
                             std::string_view since, std::string_view summary, LocalHandler handler,
                             std::string_view arguments = {}) {
  return {{.name = name,
           .arity = arity,
           .flags = flags,
           .categories = categories,
           .group = group,
           .since = since,
           .summary = summary,
           .complexity = "O(1)"},
          handler,
          arguments};
}

constexpr LocalCommand kLocalCommands[] = {
    local("acl", -2, "", "slow", "server", "6.0.0", "A container for commands on access rules",
          nullptr),
    local("acl|cat", -2, kConnectionFlags, "slow", "server", "6.0.0",
          "Lists the categories, or the commands of one", run_acl_cat, "[<category>]"),
    local("acl|deluser", -3, kAdminFlags, kSlowAdmin, "server", "6.0.0", kOnlyOperators,
          refuse_acl_change),
    local("acl|getuser", 3, kAdminFlags, kSlowAdmin, "server", "6.0.0",
          "Returns the rule of a user", run_acl_getuser, "<username>"),
    local("acl|help", 2, "loading stale", "slow", "server", "6.0.0", "Prints this help", run_help),
    local("acl|list", 2, kAdminFlags, kSlowAdmin, "server", "6.0.0",
          "Lists the users with their rules", run_acl_list),
    local("acl|load", 2, kAdminFlags, kSlowAdmin, "server", "6.0.0", kOnlyOperators,
          refuse_acl_change),
    local("acl|log", -2, kAdminFlags, kSlowAdmin, "server", "6.0.0",
          "Lists or forgets the latest refusals at this gateway", nullptr, "[<count> | RESET]"),
    local("acl|save", 2, kAdminFlags, kSlowAdmin, "server", "6.0.0", kOnlyOperators,
          refuse_acl_change),
    local("acl|setuser", -3, kAdminFlags, kSlowAdmin, "server", "6.0.0", kOnlyOperators,
          refuse_acl_change),
    local("acl|users", 2, kAdminFlags, kSlowAdmin, "server", "6.0.0",
          "Lists the names of the users", run_acl_users),
    local("acl|whoami", 2, kConnectionFlags, "slow", "server", "6.0.0",
          "Returns the user of the connection", run_acl_whoami),
    local("auth", -2, "noscript loading stale fast no_auth allow_busy", "fast connection",
          "connection", "1.0.0", "Tells the connection's password", run_auth),
    local("client", -2, "", "slow", "connection", "2.4.0",
          "A container for commands on connections", nullptr),
    local("client|getname", 2, kConnectionFlags, kSlowConnection, "connection", "2.6.9",
          "Returns the name of the connection", run_client_getname),
    local("client|help", 2, "loading stale", kSlowConnection, "connection", "5.0.0",
          "Prints this help", run_help),
    local("client|id", 2, kConnectionFlags, kSlowConnection, "connection", "5.0.0",
          "Returns the number of the connection", run_client_id),
    local("client|info", 2, kConnectionFlags, kSlowConnection, "connection", "6.2.0",
          "Describes the connection", run_client_info),
    local("client|list", -2, kAdminFlags, "admin slow dangerous connection", "connection", "2.4.0",
          "Describes every connection of this gateway", run_client_list),
    local("client|no-evict", 3, kAdminFlags, "admin slow dangerous connection", "connection",
          "7.0.0", "Protects the connection from eviction, which never happens here",
          run_client_no_evict, "(ON|OFF)"),
    local("client|setinfo", 4, kConnectionFlags, kSlowConnection, "connection", "7.2.0",
          "Notes the client library's name or version", run_client_setinfo,
          "(LIB-NAME|LIB-VER) <value>"),
    local("client|setname", 3, kConnectionFlags, kSlowConnection, "connection", "2.6.9",
          "Names the connection", run_client_setname, "<name>"),
    local("command", -1, "loading stale", kSlowConnection, "server", "2.8.13",
          "Describes every command", run_command),
    local("command|count", 2, "loading stale", kSlowConnection, "server", "2.8.13",
          "Counts the commands", run_command_count),
    local("command|docs", -2, "loading stale", kSlowConnection, "server", "7.0.0",
          "Documents commands", run_command_docs, "[<command-name> ...]"),
    local("command|getkeys", -3, "loading stale", kSlowConnection, "server", "2.8.13",
          "Returns the keys in a command", run_command_getkeys, "<full-command>"),
    local("command|help", 2, "loading stale", kSlowConnection, "server", "5.0.0",
          "Prints this help", run_help),
    local("command|info", -2, "loading stale", kSlowConnection, "server", "2.8.13",
          "Describes some commands", run_command_info, "[<command-name> ...]"),
    local("command|list", -2, "loading stale", kSlowConnection, "server", "7.0.0",
          "Lists the names of the commands", run_command_list),
    local("config", -2, "", "slow", "server", "2.0.0", "A container for commands on settings",
          nullptr),
    local("config|get", -3, kAdminFlags, kSlowAdmin, "server", "2.0.0",
          "Returns settings of the gateway", run_config_get, "<pattern> [<pattern> ...]"),
    local("config|help", 2, "loading stale", "slow", "server", "5.0.0", "Prints this help",
          run_help),
    local("config|set", -4, kAdminFlags, kSlowAdmin, "server", "2.0.0",
          "Changes settings of the gateway", run_config_set, "<directive> <value>"),
    local("discard", 1, kControlFlags, "fast transaction", "transactions", "2.0.0",
          "Forgets a transaction", nullptr),
    local("echo", 2, "loading stale fast", "fast connection", "connection", "1.0.0",
          "Returns its argument", run_echo),
    local("exec", 1, "noscript loading stale skip_slowlog", "slow transaction", "transactions",
          "1.2.0", "Executes a transaction, as one update", nullptr),
    local("hello", -1, "noscript loading stale fast no_auth allow_busy", "fast connection",
          "connection", "6.0.0", "Chooses the version of the protocol", run_hello),
    local("info", -1, "loading stale", "slow dangerous", "server", "1.0.0",
          "Describes the gateway and the cluster behind it", nullptr),
    local("multi", 1, kControlFlags, "fast transaction", "transactions", "1.2.0",
          "Begins a transaction", nullptr),
    local("ping", -1, "fast", "fast connection", "connection", "1.0.0",
          "Returns PONG or its argument", run_ping),
    local("psubscribe", -2, kSubscriberFlags, "pubsub slow", "pubsub", "2.0.0",
          "Subscribes to the channels that match patterns", nullptr),
    local("punsubscribe", -1, kSubscriberFlags, "pubsub slow", "pubsub", "2.0.0",
          "Ends subscriptions to patterns", nullptr),
    local("quit", -1, "noscript loading stale fast no_auth allow_busy", "fast connection",
          "connection", "1.0.0", "Closes the connection", nullptr),
    local("reset", 1, "noscript loading stale fast no_auth allow_busy", "fast connection",
          "connection", "6.2.0", "Makes the connection as if it were new", nullptr),
    local("select", 2, "loading stale fast", "fast connection", "connection", "1.0.0",
          "Selects a database; there is only 0", run_select),
    local("subscribe", -2, kSubscriberFlags, "pubsub slow", "pubsub", "2.0.0",
          "Subscribes to channels", nullptr),
    local("unsubscribe", -1, kSubscriberFlags, "pubsub slow", "pubsub", "2.0.0",
          "Ends subscriptions to channels", nullptr),
    local("unwatch", 1, kControlFlags, "fast transaction", "transactions", "2.2.0",
          "Forgets the watched keys", run_unwatch),
};

const LocalCommand* find_row(std::string_view name) {
  const auto it = std::find_if(std::begin(kLocalCommands), std::end(kLocalCommands),
                               [&](const LocalCommand& row) { return row.spec.name == name; });
  return it == std::end(kLocalCommands) ? nullptr : &*it;
}

// The rows of its subcommands follow a container.
bool is_container(const LocalCommand& row) {
  const LocalCommand* next = &row + 1;
  return next != std::end(kLocalCommands) && next->spec.name.find('|') != std::string_view::npos;
}

// Clients cannot name the commands that only gateways send.
const kv::CommandSpec* find_public(std::string_view name) {
  const kv::CommandSpec* spec = kv::find_command(name);
  return spec != nullptr && spec->stands_for.empty() ? spec : nullptr;
}

// As Redis quotes it in the error.
std::string unknown_subcommand_error(const LocalCommand& container, std::string_view subcommand) {
  const std::string name = upper_case(container.spec.name);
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

}  // namespace

std::span<const LocalCommand> local_commands() { return kLocalCommands; }

const LocalCommand* find_local(const kv::Command& command) {
  const std::string name = lower_case(command.args(0));
  const LocalCommand* row = name.find('|') == std::string::npos ? find_row(name) : nullptr;
  if (row == nullptr || command.args_size() == 1 || !is_container(*row)) return row;
  return find_row(name + "|" + lower_case(command.args(1)));
}

std::optional<std::string> check_command(const kv::Command& command) {
  if (auto error = check_script_arguments(command)) return error;
  if (find_public(command.args(0)) != nullptr) return kv::check_call(command, Rules::newest());
  const LocalCommand* row = find_local(command);
  if (row == nullptr) {
    const kv::CommandSpec* container = find_any(command.args(0));
    if (auto error = unsupported_error(command, container)) return error;
    if (container == nullptr) return "ERR " + kv::unknown_command_error(command);
    return unknown_subcommand_error(*find_row(container->name), command.args(1));
  }
  if (!row->spec.accepts(command.args_size())) return "ERR " + kv::arity_error(row->spec);
  return std::nullopt;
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

const kv::CommandSpec* find_any(std::string_view name) {
  if (const kv::CommandSpec* spec = find_public(name)) return spec;
  const std::string lower = lower_case(name);
  const LocalCommand* row = lower.find('|') == std::string::npos ? find_row(lower) : nullptr;
  return row == nullptr ? nullptr : &row->spec;
}

}  // namespace steward::gateway
