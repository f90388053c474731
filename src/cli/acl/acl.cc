// `steward acl`: what client keys and users may do (docs/protocols/permissions.md).
#include <fmt/core.h>

#include <memory>
#include <string>
#include <vector>

#include "cli/acl/acl_file.h"
#include "cli/acl/load_order.h"
#include "cli/acl/password_receipts.h"
#include "cli/acl/rule_report.h"
#include "cli/acl/typed_rule.h"
#include "cli/client/store_order.h"
#include "cli/commands.h"
#include "process/exit_code.h"
#include "service/access/rule_table.h"

namespace steward::cli {
namespace {

constexpr const char* kAclHelp =
    "Show or change what client keys and users may do.\n"
    "A client key, such as a gateway's, can have a rule, and so can each user who\n"
    "logs in at a gateway with AUTH. The servers execute a command only if both rules\n"
    "allow it. A compromised gateway can claim to be any user, so only the rule of\n"
    "its key confines it. A key without a rule is not limited, and clients that do\n"
    "not log in are the user `default`, who at first may do everything. Only an\n"
    "operator can change rules, and an auditor can see them too. Where several\n"
    "operators are required, an operator's key without a rule has no right to data.\n"
    "`steward acl set --help` has examples.";

constexpr const char* kAclSetHelp =
    "Create or change the rule of a user or of a client key.\n"
    "The words are those of Redis' ACL SETUSER, and change the present rule from left\n"
    "to right. A new rule allows nothing. The change also reaches open connections.\n"
    "  ~app:*  %R~app:*  %W~app:*  allow these keys, or only to read or write them\n"
    "  &news:*                     allows these channels\n"
    "  +get  -script|flush         allow or forbid a command or a subcommand\n"
    "  +@read  -@dangerous  +@all  do so for a category, which ACL CAT lists\n"
    "  +select|0                   allows SELECT for this database only\n"
    "  on  off                     enable or disable a user\n"
    "  >password  <password        add or remove one of a user's passwords\n"
    "  nopass                      lets a user log in with any password\n"
    "  resetkeys  resetchannels  resetpass  reset   clear a part of the rule, or all\n"
    "Put -- before the words, and quote those with ~ * & | < or >. To confine a\n"
    "gateway, add a user who only reads, and make all clients log in:\n"
    "  steward acl set --key gateway-east -- '~app:*' '&app:*' +@all -@dangerous\n"
    "  steward acl set --user ann --password-file ann.txt -- on '~app:*' +@read\n"
    "  steward acl set --user default -- off";

constexpr const char* kAclDeleteHelp =
    "Delete a user, or the rule of a client key.\n"
    "A deleted user can do nothing more. A key without a rule has all rights, and so\n"
    "has the user `default`, so their rules can be deleted only if they already allow\n"
    "everything. Say instead which rights they shall have, either none or all:\n"
    "  steward acl set --key gateway-east reset\n"
    "  steward acl set --key gateway-east reset allkeys allchannels allcommands\n"
    "To lock a key out, use `steward client disable`.";

constexpr const char* kAclLoadHelp =
    "Replace all users by those of an ACL file.\n"
    "The file comes from Redis or from `steward acl save`. Each line is a whole rule,\n"
    "in the words of `steward acl set`. A password may also be Redis' SHA-256 hash:\n"
    "  user default off\n"
    "  user ann on #<64 hexadecimal digits> ~app:* +@read\n"
    "  key gateway-east ~app:* &app:* +@all\n"
    "Users that the file omits are deleted, but the user `default` and client keys\n"
    "keep their rules unless the file names them. Users whose passwords are unchanged\n"
    "stay logged in. If any line is wrong, or has something that Steward lacks, such\n"
    "as a selector, nothing changes. To bring the users of a running Redis:\n"
    "  (umask 077; redis-cli -e -p 6379 ACL LIST > users.acl) &&\n"
    "    steward acl load users.acl";

constexpr const char* kAclSaveHelp =
    "Save the rules of all users and client keys in a file.\n"
    "`steward acl load` reads the file, in this cluster or in another. It contains\n"
    "the hashes of passwords, so only you can read it (mode 0600). Redis can use\n"
    "neither those hashes nor the rules of keys. For example:\n"
    "  steward acl save rules.acl";

struct AclFlags {
  SiteClientOptions client;
  std::string user;
  std::string key;
  std::string password_file;
  std::vector<std::string> words;
  std::string file;
  bool json = false;
  bool dry_run = false;
};

// Returns the rules after the order.
Result<kv::RuleSet> submit_rules_order(const AclFlags& flags, const kv::RulesOrder& order) {
  const auto check = order.ByteSizeLong() == 0 ? check_operator_or_auditor : check_operator;
  if (Status allowed = check(flags.client.connection); !allowed) return allowed.error();
  kv::Request request;
  request.set_rules_order(order.SerializeAsString());
  const auto response = submit_store_order(flags.client, request);
  if (!response) return response.error();
  kv::RuleSet rules;
  if (!response->has_rules() || !rules.ParseFromString(response->rules()))
    return unanswered_order();
  return rules;
}

Result<kv::RuleEdit> begin_rule_edit(const AclFlags& flags) {
  kv::RuleEdit edit;
  edit.set_of_client(!flags.key.empty());
  edit.set_name(edit.of_client() ? flags.key : flags.user);
  // An unset variable in place of the name would otherwise send a password to the servers.
  if (edit.name().empty() || edit.name().find_first_of("<>") == 0) {
    return bad_input("say whose rule it is, with --user NAME or --key NAME");
  }
  return edit;
}

Status submit_rule_edit(const AclFlags& flags, const kv::RuleEdit& edit) {
  const auto own = own_client(flags.client.connection);
  if (!own) return own.error();
  kv::RulesOrder order;
  *order.add_edits() = edit;
  const auto rules = submit_rules_order(flags, order);
  if (!rules) return rules.error();
  report_edit(edit, *rules, (*own)->keys());
  return {};
}

Status run_acl_list(const AclFlags& flags) {
  const auto own = own_client(flags.client.connection);
  if (!own) return own.error();
  const auto rules = submit_rules_order(flags, {});
  if (!rules) return rules.error();
  (flags.json ? report_rules_as_json : report_rules)(*rules, (*own)->keys());
  return {};
}

Status run_acl_set(const AclFlags& flags) {
  auto edit = begin_rule_edit(flags);
  if (!edit) return edit.error();
  std::vector<std::string> typed = flags.words;
  if (!flags.password_file.empty()) {
    const auto password = read_user_password(flags.password_file);
    if (!password) return password.error();
    typed.push_back(">" + *password);
  }
  if (typed.empty()) return bad_input("give the words of the rule: see `steward acl set --help`");
  const auto rules = submit_rules_order(flags, {});
  if (!rules) return rules.error();
  const kv::AccessRule* before = find_rule(*rules, edit->of_client(), edit->name());
  const auto words =
      words_for_servers(typed, before == nullptr ? kv::AccessRule() : *before, edit->of_client());
  if (!words) return words.error();
  edit->mutable_words()->Add(words->begin(), words->end());
  return submit_rule_edit(flags, *edit);
}

Status run_acl_delete(const AclFlags& flags) {
  auto edit = begin_rule_edit(flags);
  if (!edit) return edit.error();
  edit->set_removes(true);
  return submit_rule_edit(flags, *edit);
}

Status run_acl_load(const AclFlags& flags) {
  const auto file = read_acl_file(flags.file);
  if (!file) return file.error();
  const auto own = own_client(flags.client.connection);
  if (!own) return own.error();
  const auto before = submit_rules_order(flags, {});
  if (!before) return before.error();
  PasswordReceipts receipts((*own)->chain.epochs().front()->keys->cluster_id());
  const auto load = prepare_load(*file, *before, receipts);
  if (!load) return load.error();
  if (load->changes_rules && !flags.dry_run) {
    const auto after = submit_rules_order(flags, load->order);
    if (!after) return after.error();
    if (Status done = check_load(*load, *after); !done) return done;
  }
  if (!flags.dry_run) receipts.save(*file, kv::RuleTable(load->after));
  const std::size_t changes = report_load(*before, load->after, (*own)->keys());
  fmt::print("{} {} {} change{}\n", flags.file,
             flags.dry_run ? "is not loaded, but would make" : "is loaded, with", changes,
             changes == 1 ? "" : "s");
  return {};
}

Status run_acl_save(const AclFlags& flags) {
  const auto rules = submit_rules_order(flags, {});
  if (!rules) return rules.error();
  if (Status saved = write_acl_file(flags.file, *rules); !saved) return saved;
  fmt::print("the rules are saved in {}\n", flags.file);
  return {};
}

void add_rule_owner_options(process::Verb verb, AclFlags& flags) {
  const process::Option user =
      verb.add_option("--user", flags.user, "Name of the user").not_empty();
  verb.add_option("--key", flags.key, "Name of the client key, as `steward acl list` shows it")
      .not_empty()
      .excludes(user);
}

}  // namespace

void add_acl(process::Verb app, int& exit_code) {
  const process::Verb acl = app.add_subcommand("acl", kAclHelp);
  acl.require_subcommand();
  const auto add = [&](const char* name, const char* help, Status (*work)(const AclFlags&)) {
    const auto flags = std::make_shared<AclFlags>();
    const process::Verb verb = acl.add_subcommand(name, help);
    add_site_client_options(verb, flags->client);
    verb.callback([flags, work, &exit_code] {
      const Status done = work(*flags);
      exit_code = done ? process::kExitOk : process::report(done.error());
    });
    return std::pair(verb, flags);
  };

  const auto [list, of_list] =
      add("list", "List the rules of all client keys and users.", run_acl_list);
  list.add_flag("--json", of_list->json, "Print them as JSON, with the hashes of passwords");

  const auto [set, of_set] = add("set", kAclSetHelp, run_acl_set);
  add_rule_owner_options(set, *of_set);
  set.add_option("--password-file", of_set->password_file,
                 "File whose only line is a password to add after the words. Prefer\n"
                 "it to >password, which others can see in the list of processes")
      .not_empty()
      .excludes(set.get_option("--key"));
  set.add_option("words", of_set->words, "The changes to the rule");

  const auto [deletion, of_deletion] = add("delete", kAclDeleteHelp, run_acl_delete);
  add_rule_owner_options(deletion, *of_deletion);

  const auto [load, of_load] = add("load", kAclLoadHelp, run_acl_load);
  load.add_option("file", of_load->file, "The ACL file").required().not_empty();
  load.add_flag("--dry-run", of_load->dry_run, "Only check the file and print what would change");

  const auto [save, of_save] = add("save", kAclSaveHelp, run_acl_save);
  save.add_option("file", of_save->file, "A new file, or one that this command has written")
      .required()
      .not_empty();
}

}  // namespace steward::cli
