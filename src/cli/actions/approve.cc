// `steward approve` and `steward run` (docs/approvals.md).
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <ranges>

#include "cli/actions/action_steps.h"
#include "cli/actions/action_text.h"
#include "cli/client/value_text.h"
#include "cli/commands.h"
#include "common/readable.h"
#include "common/wall_clock.h"
#include "crypto/key_file_io.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "service/access/rule_table.h"
#include "service/audit/outcome.h"
#include "service/commands/command_table.h"
#include "service/exchange/exchange.h"
#include "wire/schema.h"

namespace steward::cli {
namespace {

constexpr const char* kApproveHelp =
    "Show or approve the actions that wait for further operators.\n"
    "Where operators_needed is more than 1, an admin command such as `steward acl set`\n"
    "only proposes an action. Without a name, this command shows exactly what each\n"
    "pending action will do. The last approval executes the action, and all other\n"
    "pending actions lapse. The exit code is 5 while more approvals are needed.\n"
    "Changes of the configuration are approved with `steward cluster resume`.";

constexpr const char* kRunHelp =
    "Run one Redis command as an operator.\n"
    "It is an action, so `steward log` shows it with its arguments. Where several\n"
    "operators are required, no rule limits it once they have approved it, and the\n"
    "last of them sees the reply. For example:\n"
    "  steward run -- SET limit 7";

struct ActionFlags {
  SiteClientOptions client;
  std::string name;
  std::string payload_file;
  std::string snapshot_by;
  std::vector<std::string> command;
  bool withdraws = false;
};

struct PendingAction {
  Bytes encoded;
  wire::Action action;
  wire::ActionResult state;
};

// The servers are not trusted to say which bytes have this digest.
Result<PendingAction> fetch_action(SiteClient& client, const Bytes& digest) {
  wire::ActionStep step;
  step.set_shows(digest);
  const auto state = take_action_step(client, step);
  if (!state) return state.error();
  for (const wire::OpenAction& open : state->open()) {
    if (crypto::sha256(open.action()).view() != digest) continue;
    const auto action = wire::read<wire::Action>(open.action(), "action");
    if (action) return PendingAction{open.action(), *action, *state};
  }
  return Error{ErrorCode::kNotFound,
               "no pending action has this name. It may have run, lapsed or been replaced: see "
               "`steward approve` and `steward log`"};
}

void print_action(const ActionText& text) {
  for (const auto line : std::views::split(text.text, '\n'))
    fmt::print("  {}\n", std::string_view(line));
  if (!text.warning.empty()) fmt::print("Warning: {}.\n", text.warning);
}

Status list_actions(SiteClient& client) {
  const auto state = take_action_step(client);
  if (!state) return state.error();
  if (state->open().empty()) fmt::print("No action is pending.\n");
  for (const wire::OpenAction& open : state->open()) {
    const auto pending = fetch_action(client, open.digest());
    if (!pending && pending.error().code == ErrorCode::kNotFound) continue;
    if (!pending) return pending.error();
    const auto name_of = [&client](const Bytes& key) {
      return client.keys().with_names(to_hex(key));
    };
    fmt::print("Action {} has {} of {} approvals, by {}:\n", to_hex(open.digest()),
               open.signers_size(), client.keys().operators_needed,
               fmt::join(open.signers() | std::views::transform(name_of), ", "));
    const ActionText text = describe_action(pending->action, client.keys());
    print_action(text);
    if (!text.obstacle.empty()) fmt::print("Note: {}.\n", text.obstacle);
  }
  return {};
}

// It prints the reply if the payload has a command.
Status report_store_result(const Bytes& payload, const Bytes& result, bool is_tracked) {
  if (const Bytes error = audit::first_error_in(payload, result); !error.empty()) {
    return bad_input("the action was executed, and has failed: " + escape_unreadable(error));
  }
  const auto response = kv::response_in(result, is_tracked);
  if (response && response->values_size() == 1) fmt::print("{}\n", value_text(response->values(0)));
  return {};
}

Result<Bytes> read_payload(const std::string& path) {
  const auto file = crypto::read_public_file(path);
  if (!file) return file.error();
  return Bytes(file->view());
}

Status approve_named(SiteClient& client, const ActionFlags& flags, bool is_tracked) {
  const auto digest = from_hex(flags.name);
  if (!digest || !crypto::Digest::from(*digest)) {
    return bad_input(
        "the name of an action has 64 hexadecimal digits: `steward approve` lists them");
  }
  const auto pending = fetch_action(client, *digest);
  if (!pending) return pending.error();
  const wire::Action& action = pending->action;
  const ActionText text = describe_action(action, client.keys());
  const bool has_copy = !flags.payload_file.empty();
  if (has_copy) {
    const auto copy = read_payload(flags.payload_file);
    if (!copy) return copy.error();
    if (!action.has_payload() || *copy != action.payload()) {
      return bad_input("nothing is approved, because the action differs from " +
                       flags.payload_file);
    }
  } else {
    fmt::print("The action is to:\n");
    print_action(text);
    process::flush_answer();
    if (!text.obstacle.empty()) return bad_input("nothing is approved, because " + text.obstacle);
  }
  const auto result = approve_action(client, pending->encoded, pending->state);
  if (!result) return result.error();
  if (has_copy) {
    fmt::print("{}\n", in_quotes(*result));
  } else if (action.has_payload()) {
    if (Status done = report_store_result(action.payload(), *result, is_tracked); !done)
      return done;
  }
  fmt::print("The action is approved, and has been executed.\n");
  return {};
}

Status withdraw_approval(SiteClient& client) {
  const auto before = take_action_step(client);
  if (!before) return before.error();
  wire::ActionStep step;
  step.set_withdraws(true);
  step.set_turn(before->turn());
  const auto after = take_action_step(client, step);
  if (!after) return after.error();
  fmt::print("No pending action has your approval now.\n");
  return {};
}

// Nothing is ordered, so it works in a cluster that has lost its quorum.
Status consent_to_snapshots(const OperatorOptions& connection, const std::string& taker) {
  const auto own = own_client(connection);
  if (!own) return own.error();
  const crypto::KeyDirectory& keys = (*own)->keys();
  const auto index = static_cast<std::size_t>(std::ranges::find(keys.client_names, taker) -
                                              keys.client_names.begin());
  if (index >= keys.client_names.size() || !keys.is_operator(keys.clients[index]) ||
      taker == connection.client) {
    return bad_input("--snapshot-by takes the name of another operator: see `steward client list`");
  }
  const ClusterConfig& config = (*own)->config();
  std::vector<ServerId> holders = all_servers(config);
  std::erase_if(holders,
                [&](ServerId id) { return !config.sites[id.site].holds_state(id.server); });
  wire::ClientMessage request;
  request.mutable_snapshot_request()->set_consents_to(keys.clients[index]);
  const auto heard = ask_servers(connection, config, holders, request,
                                 [](const auto& message) { return message.has_snapshot_reply(); });
  if (!heard) return heard.error();
  if (heard->answers.empty()) return Error{ErrorCode::kUnavailable, "no server answers"};
  fmt::print(
      "{} of {} servers have noted for an hour that you let {} take snapshots, which show all "
      "data.\n",
      heard->answers.size(), holders.size(), taker);
  return {};
}

Status run_approve(const ActionFlags& flags) {
  const OperatorOptions& connection = flags.client.connection;
  const bool only_lists = flags.name.empty() && !flags.withdraws && flags.snapshot_by.empty();
  const auto check = only_lists ? check_operator_or_auditor : check_operator;
  if (Status allowed = check(connection); !allowed) return allowed;
  if (!flags.snapshot_by.empty()) return consent_to_snapshots(connection, flags.snapshot_by);
  const auto client = SiteClient::open_across_sites(flags.client);
  if (!client) return client.error();
  if (only_lists) return list_actions(**client);
  if (flags.withdraws) return withdraw_approval(**client);
  return approve_named(**client, flags, connection.loaded->config().accountability.enabled);
}

Result<Bytes> payload_to_run(const ActionFlags& flags, bool is_tracked) {
  if (!flags.payload_file.empty()) return read_payload(flags.payload_file);
  if (flags.command.empty()) return bad_input("give a command, as in `steward run -- SET limit 7`");
  kv::Request request;
  request.add_commands()->mutable_args()->Add(flags.command.begin(), flags.command.end());
  const kv::CheckedCommand checked = kv::check(request.commands(0));
  if (!checked.is_valid()) return bad_input(escape_unreadable(checked.error()));
  request.set_client_time_ms(wall_clock());
  request.set_login(kv::key_only_login());
  return kv::payload_of(request, {.is_tracked = is_tracked});
}

Status run_as_operator(const ActionFlags& flags) {
  if (Status allowed = check_operator(flags.client.connection); !allowed) return allowed;
  const bool is_tracked = flags.client.connection.loaded->config().accountability.enabled;
  const auto payload = payload_to_run(flags, is_tracked);
  if (!payload) return payload.error();
  const auto client = SiteClient::open_across_sites(flags.client);
  if (!client) return client.error();
  const auto result = propose_payload(**client, *payload);
  if (!result) return result.error();
  if (flags.payload_file.empty()) return report_store_result(*payload, *result, is_tracked);
  fmt::print("{}\n", in_quotes(*result));
  return {};
}

process::Verb add_action_verb(process::Verb app, const char* name, const char* help,
                              const std::shared_ptr<ActionFlags>& flags,
                              Status (*work)(const ActionFlags&), int& exit_code) {
  const process::Verb verb = app.add_subcommand(name, help);
  add_site_client_options(verb, flags->client);
  verb.callback([flags, work, &exit_code] {
    const Status done = work(*flags);
    exit_code = done ? process::kExitOk : process::report(done.error());
  });
  return verb;
}

}  // namespace

void add_approve(process::Verb app, int& exit_code) {
  const auto flags = std::make_shared<ActionFlags>();
  const process::Verb verb =
      add_action_verb(app, "approve", kApproveHelp, flags, run_approve, exit_code);
  const process::Option name =
      verb.add_option("name", flags->name, "The name of the action to approve").not_empty();
  verb.add_option("--payload", flags->payload_file,
                  "Approve the action only if it sends exactly the bytes of this file\n"
                  "to the service")
      .not_empty()
      .needs(name);
  const process::Option withdraw =
      verb.add_flag("--withdraw", flags->withdraws, "Take back your approval").excludes(name);
  verb.add_option("--snapshot-by", flags->snapshot_by,
                  "Agree that this operator runs `steward backup --snapshot` within the\n"
                  "next hour. This works even if the cluster can order nothing")
      .not_empty()
      .excludes(name)
      .excludes(withdraw);
}

void add_run(process::Verb app, int& exit_code) {
  const auto flags = std::make_shared<ActionFlags>();
  const process::Verb verb =
      add_action_verb(app, "run", kRunHelp, flags, run_as_operator, exit_code);
  const process::Option command =
      verb.add_option("command", flags->command, "The command and its arguments");
  verb.add_option("--payload", flags->payload_file,
                  "Send the bytes of this file to your own service instead")
      .not_empty()
      .excludes(command);
}

}  // namespace steward::cli
