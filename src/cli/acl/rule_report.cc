#include "cli/acl/rule_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <nlohmann/json.hpp>
#include <vector>

#include "common/readable.h"
#include "process/output.h"
#include "service/access/rule_table.h"

namespace steward::cli {
namespace {

struct KeyStanding {
  bool exists = false;
  bool is_operator = false;
  bool is_auditor = false;
  bool needs_approval = false;
};

// These are the cluster's keys, and those that only have a rule.
std::map<std::string, KeyStanding> standings_of(const kv::RuleSet& rules,
                                                const crypto::KeyDirectory& keys) {
  std::map<std::string, KeyStanding> all;
  for (const kv::NamedRule& one : rules.clients()) all[one.name()] = {};
  for (std::size_t i = 0; i < keys.clients.size(); ++i) {
    all[keys.client_name(i)] = {.exists = true,
                                .is_operator = keys.is_operator(keys.clients[i]),
                                .is_auditor = keys.is_auditor(keys.clients[i]),
                                .needs_approval = keys.needs_approval(keys.clients[i])};
  }
  return all;
}

std::map<std::string, kv::AccessRule> users_in(const kv::RuleSet& rules) {
  std::map<std::string, kv::AccessRule> all = {{std::string(kv::kDefaultUser), kv::open_rule()}};
  for (const kv::NamedRule& one : rules.users()) all[one.name()] = one.rule();
  return all;
}

void print_user_rule(const std::string& name, const kv::AccessRule& rule) {
  fmt::print("{}\n", describe_user(name, rule));
}

void print_key_rule(const std::string& name, const kv::AccessRule* rule, KeyStanding standing) {
  const char* role = standing.is_operator ? " (an operator)" : "";
  if (standing.is_auditor) role = " (an auditor)";
  if (standing.needs_approval && rule == nullptr) role = " (an operator, with no right to data)";
  fmt::print("key {} {}{}\n", name,
             rule == nullptr ? "has no rule" : escape_unreadable(kv::describe_rule(*rule, true)),
             standing.exists ? role : " (not in the cluster)");
}

void warn_about_user(const kv::AccessRule& rule) {
  if (!rule.enabled()) {
    process::remark("warning: this user is off, and cannot log in until you add the word on\n");
  }
  if (!rule.nopass() && rule.passwords().empty()) {
    process::remark(
        "warning: this user has no password, and cannot log in until you add one with "
        "--password-file\n");
  }
}

void warn_about_key(const kv::AccessRule& rule, KeyStanding standing) {
  if (!standing.exists) {
    process::remark(
        "warning: the cluster has no client key of this name. The rule applies once `steward "
        "client add` has added one\n");
  }
  if (standing.needs_approval) {
    process::remark(
        "warning: this operator can now do all that the rule allows without approval\n");
  } else if (standing.is_operator) {
    process::remark(
        "warning: this key is an operator's, so it can lift its own rule. For backups and `steward "
        "graph`, it must be able to read all keys\n");
  } else if (!standing.is_auditor && !kv::allows_auth(rule)) {
    process::remark(
        "warning: this rule forbids AUTH, so no user can log in at a gateway with this key. To "
        "allow that, add +auth or +@connection\n");
  }
}

}  // namespace

std::string describe_user(const std::string& name, kv::AccessRule rule) {
  const int count = rule.passwords_size();
  rule.clear_passwords();
  return fmt::format(
      "user {} {}{}", name, escape_unreadable(kv::describe_rule(rule, false)),
      count == 0 ? "" : fmt::format(" ({} password{})", count, count == 1 ? "" : "s"));
}

void warn_about_open_access(const kv::RuleSet& rules, const crypto::KeyDirectory& keys) {
  if (rules.clients().empty() && rules.users().empty()) return;
  std::vector<std::string> open;
  for (const auto& [name, standing] : standings_of(rules, keys)) {
    const bool has_role = standing.is_operator || standing.is_auditor;
    if (!has_role && find_rule(rules, true, name) == nullptr) open.push_back(name);
  }
  if (!open.empty()) {
    process::remark(
        "warning: no rule limits whoever holds these keys: {}. Give each a rule with `steward acl "
        "set --key`\n",
        fmt::join(open, ", "));
  }
  const auto users = users_in(rules);
  const kv::AccessRule& anybody = users.at(std::string(kv::kDefaultUser));
  if (users.size() > 1 && anybody.enabled() && anybody.nopass() && !anybody.commands().empty()) {
    process::remark(
        "warning: clients that log in as no user have the rights of the user default. To prevent "
        "that, run `steward acl set --user default -- off`\n");
  }
}

const kv::AccessRule* find_rule(const kv::RuleSet& rules, bool of_client, const std::string& name) {
  for (const kv::NamedRule& one : of_client ? rules.clients() : rules.users()) {
    if (one.name() == name) return &one.rule();
  }
  return !of_client && name == kv::kDefaultUser ? &kv::open_rule() : nullptr;
}

void report_edit(const kv::RuleEdit& edit, const kv::RuleSet& rules,
                 const crypto::KeyDirectory& keys) {
  const std::string& name = edit.name();
  const kv::AccessRule* rule = find_rule(rules, edit.of_client(), name);
  const KeyStanding standing = standings_of(rules, keys)[name];
  if (edit.of_client()) {
    print_key_rule(name, rule, standing);
    if (rule != nullptr) warn_about_key(*rule, standing);
  } else if (rule == nullptr) {
    fmt::print("user {} is deleted\n", name);
  } else {
    print_user_rule(name, *rule);
    if (name != kv::kDefaultUser || rule->enabled()) warn_about_user(*rule);
  }
  warn_about_open_access(rules, keys);
}

std::size_t report_load(const kv::RuleSet& before, const kv::RuleSet& after,
                        const crypto::KeyDirectory& keys) {
  std::size_t changes = 0;
  const auto begin_line = [&changes](const kv::AccessRule* old, const kv::AccessRule& now) {
    if (old != nullptr && kv::are_equal(*old, now)) return false;
    fmt::print("{} ", old == nullptr ? "added" : "changed");
    ++changes;
    return true;
  };
  const auto standings = standings_of(after, keys);
  for (const kv::NamedRule& key : after.clients()) {
    if (!begin_line(find_rule(before, true, key.name()), key.rule())) continue;
    print_key_rule(key.name(), &key.rule(), standings.at(key.name()));
    warn_about_key(key.rule(), standings.at(key.name()));
  }
  auto deleted = users_in(before);
  for (const auto& [name, rule] : users_in(after)) {
    const auto old = deleted.extract(name);
    if (begin_line(old ? &old.mapped() : nullptr, rule)) print_user_rule(name, rule);
  }
  for (const auto& [name, rule] : deleted) fmt::print("deleted user {}\n", name);
  warn_about_open_access(after, keys);
  return changes + deleted.size();
}

void report_rules(const kv::RuleSet& rules, const crypto::KeyDirectory& keys) {
  for (const auto& [name, standing] : standings_of(rules, keys)) {
    print_key_rule(name, find_rule(rules, true, name), standing);
  }
  for (const auto& [name, rule] : users_in(rules)) print_user_rule(name, rule);
  warn_about_open_access(rules, keys);
}

void report_rules_as_json(const kv::RuleSet& rules, const crypto::KeyDirectory& keys) {
  nlohmann::json all = {{"version", rules.version()}};
  for (const auto& [name, standing] : standings_of(rules, keys)) {
    nlohmann::json& key = all["keys"][name];
    key = {{"rule", nullptr}, {"exists", standing.exists}, {"operator", standing.is_operator}};
    if (const auto* rule = find_rule(rules, true, name))
      key["rule"] = kv::describe_rule(*rule, true);
  }
  for (const auto& [name, rule] : users_in(rules)) {
    all["users"][name] = {{"rule", kv::describe_rule(rule, false)},
                          {"enabled", rule.enabled()},
                          {"passwords", rule.passwords_size()}};
  }
  fmt::print("{}\n", all.dump(2, ' ', false, nlohmann::json::error_handler_t::replace));
}

}  // namespace steward::cli
