// The commands under `steward cluster` and `steward client`, with their options and their help.

#include "cli/commands.h"

#include <functional>
#include <memory>

#include "cli/reconfigure/edits.h"
#include "cli/reconfigure/show.h"
#include "cli/reconfigure/site_return.h"
#include "process/options.h"

namespace steward::cli {
namespace {

using EditFunction = Status (*)(const EditFlags&, epochs::Draft&, NewKeys&);

struct EditVerb {
  process::Verb verb;
  EditFlags& flags;  // The verb's callback keeps them.
};

EditVerb add_change(process::Verb parent, const char* name, const char* help,
                    const std::function<int(const EditFlags&)>& run, int& exit_code) {
  auto flags = std::make_shared<EditFlags>();
  const process::Verb verb = parent.add_subcommand(name, help);
  add_change_options(verb, flags->change);
  verb.callback([flags, run, &exit_code] { exit_code = run(*flags); });
  return {verb, *flags};
}

EditVerb add_edit(process::Verb parent, const char* name, const char* help, EditFunction edit,
                  int& exit_code) {
  const auto run = [edit](const EditFlags& flags) {
    const auto prepare = [&](const ChangeRun& cluster) {
      warn_about_site(flags, cluster);
      return Status();
    };
    const auto apply = [&](epochs::Draft& draft, NewKeys& keys) {
      return edit == nullptr ? Status() : edit(flags, draft, keys);
    };
    return make_change(flags.change, apply, {.prepare = prepare});
  };
  return add_change(parent, name, help, run, exit_code);
}

void add_view(process::Verb parent, const char* name, const char* help,
              int (*show)(const OperatorOptions&, bool), int& exit_code) {
  auto flags = std::make_shared<ChangeFlags>();
  const process::Verb verb = parent.add_subcommand(name, help);
  add_operator_options(verb, flags->connection);
  verb.add_flag("--json", flags->json, "Print one JSON object instead of text");
  verb.callback([flags, show, &exit_code] { exit_code = show(flags->connection, flags->json); });
}

void add_site_name(const EditVerb& edit) {
  edit.verb.add_option("--site", edit.flags.site, "The site's name, or its number").required();
}

EditVerb add_server_edit(process::Verb parent, const char* name, const char* help, ServerEdit edit,
                         int& exit_code) {
  const auto run = [edit](const EditFlags& flags) { return change_server(flags, edit); };
  const EditVerb added = add_change(parent, name, help, run, exit_code);
  added.verb.add_option("--site", added.flags.site, "The site's name, or its number");
  added.verb
      .add_option("--server", added.flags.server,
                  "The server's name, such as east-3fa9c1d2, or its number, such as 0.2,\n"
                  "which a removal can change. With --site, you may give its HOST:PORT,\n"
                  "or its number in the site")
      .required();
  process::require_site_unless_named(added.verb);
  return added;
}

void add_faults(const EditVerb& edit) {
  edit.verb.add_option("--faults", edit.flags.faults,
                       "How many of the site's servers or trusted nodes may fail (f)");
  edit.verb.add_option("--executor-faults", edit.flags.executor_faults,
                       "How many of the site's executors may be compromised");
}

void add_executors(const EditVerb& edit) {
  edit.verb.add_option("--executor", edit.flags.executors,
                       "HOST:PORT of each new executor, in a site with trusted nodes.\n"
                       "There, --address names trusted nodes");
}

void add_public_keys(const EditVerb& edit) {
  edit.verb.add_option("--public-key", edit.flags.change.public_keys,
                       "Use this key from `steward keys new` instead of making one. With\n"
                       "several addresses, give the keys in the same order, executors last");
}

void add_server_verbs(process::Verb cluster, int& exit_code) {
  const EditVerb replace = add_server_edit(
      cluster, "replace-server",
      "Replace a server that is compromised or lost by one with a new key.\n"
      "The new server fetches the state while the cluster runs. The old key is refused\n"
      "from then on, and the old server exits if it still runs.",
      replace_server, exit_code);
  replace.verb
      .add_option("--address", replace.flags.addresses,
                  "HOST:PORT of the new server. The default is the old address, at\n"
                  "which you have to stop the old server first")
      .expected(1);
  add_public_keys(replace);

  const EditVerb add =
      add_edit(cluster, "add-server",
               "Add servers to a site.\n"
               "To tolerate one more fault, a PBFT site needs three more servers and a\n"
               "Paxos site two. Add them at once, with --faults.",
               add_servers, exit_code);
  add_site_name(add);
  add.verb.add_option("--address", add.flags.addresses, "HOST:PORT of each new server");
  add_executors(add);
  add_faults(add);
  add_public_keys(add);

  const EditVerb remove =
      add_server_edit(cluster, "remove-server",
                      "Remove a server from a site.\n"
                      "The later servers of the site move up by one number, and keep their names.",
                      remove_server, exit_code);
  add_faults(remove);

  const EditVerb move = add_server_edit(
      cluster, "move-server",
      "Give a server another address. It keeps its key and its data.\n"
      "To move it to another machine, stop it first, and start it there afterwards.",
      move_server, exit_code);
  move.verb.add_option("--address", move.flags.addresses, "The new HOST:PORT")
      .expected(1)
      .required();
}

void add_site_verbs(process::Verb cluster, int& exit_code) {
  const EditVerb add = add_edit(cluster, "add-site",
                                "Add a site.\n"
                                "Its gateway needs a key too: see `steward client add`.",
                                add_site, exit_code);
  add.verb.add_option("--name", add.flags.name, "The name of the new site").required();
  add.verb.add_option("--address", add.flags.addresses, "HOST:PORT of each of its servers")
      .required();
  add.verb
      .add_option("--protocol", add.flags.protocol,
                  "By default, trusted with --executor, and otherwise that of the first site")
      .one_of({"pbft", "paxos", "single", "trusted"});
  add_executors(add);
  add_faults(add);
  add.verb.add_option("--gateway", add.flags.gateway, "HOST:PORT at which its gateway listens");
  add_public_keys(add);

  add_site_name(
      add_edit(cluster, "remove-site",
               "Remove a site.\n"
               "The later sites move up by one number. Gateways of the removed site connect to\n"
               "the first site. If too few sites remain, add --set site_faults=N.",
               remove_site, exit_code));
}

void add_return_verbs(process::Verb cluster, int& exit_code) {
  add_site_name(add_change(
      cluster, "readmit",
      "Let a site or server that has lost its state vote again.\n"
      "Start its servers first, because only those that answer are admitted. The other\n"
      "sites then begin a new epoch with the same configuration, in which forgotten votes\n"
      "mean nothing. The command waits until the site has caught up. You may interrupt\n"
      "that wait, or limit it with --timeout.",
      run_readmit, exit_code));

  const EditVerb replace =
      add_change(cluster, "replace-site",
                 "Replace all servers of a site that is compromised or has lost its keys.\n"
                 "The new servers get new keys and a new site key, and fetch the state while the\n"
                 "cluster runs. The old keys are refused from then on.",
                 run_replace_site, exit_code);
  add_site_name(replace);
  replace.verb.add_option("--address", replace.flags.addresses,
                          "HOST:PORT of each new server. The default is the old addresses, at\n"
                          "which you have to stop the old servers first");
  add_executors(replace);
  replace.verb.add_option("--gateway", replace.flags.gateway, "New HOST:PORT of its gateway");
  add_public_keys(replace);
}

void add_pending_verbs(process::Verb cluster, int& exit_code) {
  auto flags = std::make_shared<ChangeFlags>();
  const process::Verb resume = cluster.add_subcommand(
      "resume",
      "Approve the pending change, and go on until it is in force.\n"
      "Use it after an interruption or --no-wait, or as a further operator where\n"
      "operators_needed is more than 1.");
  add_waiting_options(resume, *flags);
  resume.add_option("--approve", flags->approved,
                    "The name of the change, if another operator has proposed it.\n"
                    "Without this option the command shows the change and its name");
  resume.callback([flags, &exit_code] { exit_code = resume_change(*flags); });

  flags = std::make_shared<ChangeFlags>();
  const process::Verb withdraw =
      cluster.add_subcommand("withdraw", "Take back the pending change.");
  add_report_options(withdraw, *flags);
  withdraw.callback([flags, &exit_code] { exit_code = withdraw_change(*flags); });
}

}  // namespace

void add_cluster(process::Verb app, int& exit_code) {
  const process::Verb cluster = app.add_subcommand(
      "cluster",
      "Found a cluster, or show or change its servers, sites and settings.\n"
      "Each change begins a new epoch. Clients pause for a moment, and lose nothing.\n"
      "Leave the cluster file and cluster.pub as they are: later configurations are in\n"
      "the chain file beside the cluster file. docs/changing.md has recipes.");
  cluster.require_subcommand();
  add_found(cluster, exit_code);
  add_view(cluster, "show", "Show the configuration, and what a pending change waits for.",
           show_cluster, exit_code);
  add_view(cluster, "history", "Show every change, and who has approved it.", show_history,
           exit_code);
  add_targets(cluster, exit_code);
  add_lead(cluster, exit_code);
  add_server_verbs(cluster, exit_code);
  add_site_verbs(cluster, exit_code);
  add_return_verbs(cluster, exit_code);
  const EditVerb set = add_edit(
      cluster, "set",
      "Change settings of the cluster file, such as these:\n"
      "  wide=pbft   timeouts.view_change=1s   site.NAME.faults=2\n"
      "operators_needed=N makes every later change and admin command need the approval of\n"
      "N operators, and takes the right to data from each of them.",
      nullptr, exit_code);
  set.verb.add_option("SETTINGS", set.flags.change.settings, "KEY=VALUE").required();
  add_pending_verbs(cluster, exit_code);
}

void add_client(process::Verb app, int& exit_code) {
  const process::Verb client = app.add_subcommand(
      "client",
      "List, add or disable the keys of gateways, programs and operators.\n"
      "Adding or disabling a key changes the configuration, as `steward cluster` does.");
  client.require_subcommand();
  add_view(client, "list", "List the clients with their roles.", show_clients, exit_code);
  const EditVerb add = add_edit(client, "add", "Add a client.", add_client_key, exit_code);
  add.verb.add_option("NAME", add.flags.name, "The new client's name").required();
  const process::Option is_operator =
      add.verb.add_flag("--operator", add.flags.is_operator, "It may also run admin commands");
  add.verb
      .add_flag("--auditor", add.flags.is_auditor,
                "It may read all data, rules and logs, and take snapshots, but can\n"
                "change nothing. Give such a key to a backup host too")
      .excludes(is_operator);
  add.verb.add_flag("--read-only", add.flags.is_read_only, "The service refuses its writes");
  add.verb.add_option("--site", add.flags.site,
                      "The site of a gateway whose NAME is not gateway-SITE, such as\n"
                      "gateway-east-2. Its archive then has a gateway's unit");
  add.verb.add_option("--port", add.flags.gateway_port, "A gateway's port, if not that of its site")
      .between(1, 65535);
  add.verb.add_option("--metrics-host", add.flags.metrics_host,
                      "The host at which Prometheus reaches a gateway");
  add_public_keys(add);
  const EditVerb disable =
      add_edit(client, "disable", "Revoke the keys of one or more clients for good.",
               disable_client_keys, exit_code);
  disable.verb.add_option("NAME", disable.flags.clients, "The name of each client").required();
}

}  // namespace steward::cli
