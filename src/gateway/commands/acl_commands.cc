#include "gateway/commands/acl_commands.h"

#include <set>

#include "gateway/commands/describe.h"
#include "service/commands/command_table.h"
#include "service/request/reply.h"

namespace steward::gateway {
namespace {

std::set<Bytes> names_of_users(const Shared& shared) {
  std::set<Bytes> names{Bytes(kv::kDefaultUser)};
  for (const auto& [name, rule] : shared.permissions.table.users()) names.insert(name);
  return names;
}

// With a password file, the user "default" needs a password although its rule has none.
kv::AccessRule shown_rule(const Shared& shared, BytesView user) {
  kv::AccessRule rule = *shared.permissions.rule_of(user);
  if (user == kv::kDefaultUser && shared.passwords() != nullptr) rule.set_nopass(false);
  return rule;
}

void list_category(kv::Category category, kv::Values& names) {
  const auto add = [&](const kv::CommandSpec& spec) {
    if (!spec.stands_for.empty() || !spec.categories.has(category)) return;
    if (spec.subcommands.empty()) return names.add_values()->set_bulk(Bytes(spec.name));
    for (const std::string& word : words_in(spec.subcommands)) {
      names.add_values()->set_bulk(Bytes(spec.name) + "|" + word);
    }
  };
  for (const kv::CommandSpec& spec : kv::commands()) add(spec);
  for (const LocalCommand& row : local_commands()) add(row.spec);
}

}  // namespace

void run_acl_cat(const LocalCall& call) {
  if (call.command.args_size() > 3) {
    return kv::set_error(call.reply, "ERR unknown subcommand or wrong number of arguments for '" +
                                         call.command.args(1) + "'. Try ACL HELP.");
  }
  if (call.command.args_size() == 2) {
    for (const auto name : kv::kCategories)
      call.reply.mutable_array()->add_values()->set_bulk(Bytes(name));
    return;
  }
  const auto category = kv::category_called(kv::lower_case(call.command.args(2)));
  if (!category) {
    return kv::set_error(call.reply,
                         "ERR Unknown category '" + kv::quotable(call.command.args(2), 128) + "'");
  }
  list_category(*category, *call.reply.mutable_array());
}

void run_acl_getuser(const LocalCall& call) {
  if (call.shared.permissions.hides_users) return kv::set_error(call.reply, kUsersHidden);
  if (call.shared.permissions.rule_of(call.command.args(2)) == nullptr)
    return kv::set_null(call.reply);
  const kv::AccessRule rule = shown_rule(call.shared, call.command.args(2));
  kv::Values& map = *call.reply.mutable_map();
  kv::Values& flags = *add_entry(map, "flags").mutable_set();
  flags.add_values()->set_bulk(rule.enabled() ? "on" : "off");
  if (rule.nopass()) flags.add_values()->set_bulk("nopass");
  kv::Values& passwords = *add_entry(map, "passwords").mutable_array();
  for (const Bytes& hash : rule.passwords()) passwords.add_values()->set_bulk(hash);
  add_entry(map, "commands").set_bulk(kv::describe_commands(rule));
  add_entry(map, "keys").set_bulk(kv::describe_keys(rule));
  add_entry(map, "channels").set_bulk(kv::describe_channels(rule));
  add_entry(map, "selectors").mutable_array();
}

void run_acl_list(const LocalCall& call) {
  if (call.shared.permissions.hides_users) return kv::set_error(call.reply, kUsersHidden);
  for (const Bytes& name : names_of_users(call.shared)) {
    call.reply.mutable_array()->add_values()->set_bulk(
        fmt::format("user {} {}", name, kv::describe_rule(shown_rule(call.shared, name), false)));
  }
}

void run_acl_users(const LocalCall& call) {
  if (call.shared.permissions.hides_users) return kv::set_error(call.reply, kUsersHidden);
  for (const Bytes& name : names_of_users(call.shared))
    call.reply.mutable_array()->add_values()->set_bulk(name);
}

void run_acl_whoami(const LocalCall& call) {
  call.reply.set_bulk(Bytes(user_name(call.session.login)));
}

void refuse_acl_change(const LocalCall& call) {
  kv::set_error(call.reply,
                "ERR the cluster stores the rules, and operators change them with `steward acl`");
}

}  // namespace steward::gateway
