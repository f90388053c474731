#include "sim/checks/naive_rules.h"

#include <algorithm>

namespace steward::sim {
namespace {

// Whether a word begins with the sign, and goes on with a pattern that the name fits.
bool rule_grants(const std::set<Bytes>& rule, BytesView sign, BytesView name) {
  return std::ranges::any_of(rule, [&](BytesView word) {
    return word.starts_with(sign) && fits_pattern(word.substr(sign.size()), name);
  });
}

bool rule_allows(const std::set<Bytes>& rule, const CommandWords& command) {
  const Bytes& name = command[0];
  if (rule.contains("-" + name)) return false;
  if (name.starts_with("EVAL") || name == "RANDOMKEY" || name == "KEYS") return true;
  const Bytes& object = command[name == "MEMORY" ? 2 : 1];
  if (name == "NOTIFYEVENTS") return rule.contains("~*");
  if (name == "PUBLISH" && object.starts_with("__key") && !rule.contains("~*")) return false;
  if (name == "PUBLISH" || name.ends_with("SUBSCRIBE")) return rule_grants(rule, "&", object);
  if (rule_grants(rule, "~", object)) return true;
  if ((name == "TOUCH" || name == "MEMORY") && rule_grants(rule, "%R~", object)) return true;
  return name != "GETDEL" && rule_grants(rule, name == "GET" ? "%R~" : "%W~", object);
}

}  // namespace

bool fits_pattern(BytesView pattern, BytesView name) {
  if (pattern == "[^@]*") return !name.empty() && name[0] != '@';
  if (pattern.ends_with('*')) {
    pattern.remove_suffix(1);
    name = name.substr(0, pattern.size());
  }
  return std::ranges::equal(pattern, name, [](char p, char c) { return p == '?' || p == c; });
}

void NaiveRules::follow(const kv::RulesOrder& order) {
  if (order.replaces_users()) users_.clear();
  for (const kv::RuleEdit& edit : order.edits()) {
    auto& rules = edit.of_client() ? clients_ : users_;
    rules.erase(edit.name());
    if (!edit.removes()) rules[edit.name()].insert(edit.words().begin(), edit.words().end());
  }
}

bool NaiveRules::limits_key(const Bytes& name) const {
  if (!clients_.contains(name)) return false;
  const Rule& rule = clients_.at(name);
  const auto forbids = [](const Bytes& word) { return word.starts_with('-'); };
  return !rule.contains("+@all") || !rule.contains("~*") || !rule.contains("&*") ||
         std::ranges::any_of(rule, forbids);
}

bool NaiveRules::both(const Asker& asker, const std::function<bool(const Rule&)>& agrees) const {
  if (clients_.contains(asker.client) && !agrees(clients_.at(asker.client))) return false;
  // No run gives the default user a rule.
  if (asker.login.key_only() || asker.login.user().empty()) return true;
  if (!users_.contains(asker.login.user())) return false;
  const Rule& rule = users_.at(asker.login.user());
  const bool has_password = std::ranges::any_of(rule, [&](const Bytes& word) {
    return word == "nopass" || word.find("$" + asker.login.credential() + "$") != Bytes::npos;
  });
  return rule.contains("on") && has_password && agrees(rule);
}

bool NaiveRules::allows(const Asker& asker, const CommandWords& command) const {
  return both(asker, [&](const Rule& rule) { return rule_allows(rule, command); });
}

bool NaiveRules::allows(const Asker& asker, const kv::Topic& topic) const {
  if (topic.kind() == kv::Topic::KEY || topic.kind() == kv::Topic::HISTORY)
    return lets_read(asker, topic.name());
  if (topic.kind() == kv::Topic::PREFIX) {
    return allows(asker, CommandWords{"GET", topic.name() + "*"});
  }
  const char* name = topic.kind() == kv::Topic::CHANNEL ? "SUBSCRIBE" : "PSUBSCRIBE";
  return allows(asker, CommandWords{name, topic.name()});
}

bool NaiveRules::lets_log_in(const Asker& asker) const {
  return both(asker, [](const Rule& /*rule*/) { return true; });
}

bool NaiveRules::lets_read(const Asker& asker, BytesView key) const {
  return both(asker, [&](const Rule& rule) {
    return rule_grants(rule, "~", key) || rule_grants(rule, "%R~", key);
  });
}

}  // namespace steward::sim
