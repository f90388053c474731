#include "service/access/rule_table.h"

#include <algorithm>
#include <set>
#include <vector>

#include "common/check.h"
#include "common/probe.h"
#include "service/request/glob.h"
#include "service/request/words.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

const AccessRule* rule_in(const RuleTable::ByName& all, BytesView name) {
  const auto found = all.find(name);
  return found == all.end() ? nullptr : &found->second;
}

// The Accountability Graph can tell such users apart, and none of its own names is one.
bool is_name_of_rule(BytesView name) {
  constexpr BytesView kAllowed = "abcdefghijklmnopqrstuvwxyz0123456789._-@:";
  return !name.empty() && name.size() <= limits::kMaxUserBytes &&
         lower_case(name).find_first_not_of(kAllowed) == Bytes::npos;
}

// Plain commands have no budget of work, so the check of each key has to be cheap.
Status check_size(const AccessRule& rule) {
  constexpr int kMostPatterns = 64;
  constexpr std::size_t kMostBytesAfterStars = 128;
  if (rule.ByteSizeLong() > kMaxRuleBytes) return bad_input("a rule has at most 8 KiB");
  if (std::max(rule.keys_size(), rule.channels_size()) > kMostPatterns) {
    return bad_input("a rule has at most 64 patterns of keys and 64 of channels");
  }
  std::size_t costly = 0;
  for (const KeyPattern& pattern : rule.keys()) costly += bytes_after_star(pattern.glob());
  for (const Bytes& glob : rule.channels()) costly += bytes_after_star(glob);
  if (costly > kMostBytesAfterStars) {
    return bad_input("at most 128 bytes of a rule's patterns may follow a star: use prefixes");
  }
  return {};
}

// Whether the owner would gain rights by losing this rule. A key or the user "default" without a
// rule has all rights.
bool is_last_limit(bool of_client, BytesView name, AccessRule rule) {
  if (!of_client && name != kDefaultUser) return false;
  if (of_client) {
    rule.set_enabled(true);
    rule.set_nopass(true);
  }
  return !are_equal(rule, open_rule());
}

Error refusal_to_delete(const RuleEdit& edit) {
  probe<"deletion of a limiting rule refused">();
  const std::string set =
      std::string("`steward acl set ") + (edit.of_client() ? "--key " : "--user ") + edit.name();
  return bad_input("without its rule, '" + edit.name() +
                   "' could do everything. To take all its rights away, run " + set +
                   " reset`. To grant it everything, run " + set + " reset " +
                   (edit.of_client() ? "" : "on nopass ") + "allkeys allchannels allcommands`");
}

bool replaces_users(const RulesOrder& order, Rules cluster_version) {
  return order.replaces_users() && cluster_version.has(Feature::kImportedRules);
}

std::string shown_word(BytesView word) {
  constexpr std::size_t kLongest = 64;
  const bool is_secret = word.find_first_of("#!<>") == 0;
  return is_secret ? word.front() + std::string("...") : quotable(word, kLongest);
}

// The functions below say whether `now` provably grants nothing beyond `before`. They compare words
// only, so that no answer depends on which commands a release knows.

// Adding "-name" to a rule also removes the earlier word about that name.
bool has_no_more_commands(const AccessRule& before, const AccessRule& now) {
  if (before.commands_size() == 1 && before.commands(0) == "+@all") return true;
  std::vector<BytesView> rest(now.commands().begin(), now.commands().end());
  std::set<BytesView> forbidden;
  for (; !rest.empty() && rest.back().starts_with('-'); rest.pop_back()) {
    forbidden.insert(rest.back().substr(1));
  }
  std::vector<BytesView> earlier(before.commands().begin(), before.commands().end());
  std::erase_if(
      earlier, [&](BytesView word) { return !word.empty() && forbidden.contains(word.substr(1)); });
  return rest.empty() || rest == earlier;
}

bool has_no_more_rights(const AccessRule& before, const AccessRule& now) {
  const auto had_keys = [&before](const KeyPattern& one) {
    const auto includes = [&one](const KeyPattern& old) {
      return old.glob() == one.glob() && (old.read() || !one.read()) &&
             (old.write() || !one.write());
    };
    return std::ranges::any_of(before.keys(), includes) ||
           allows_prefix(before, literal_prefix(one.glob()), {one.read(), one.write()});
  };
  const auto had_channels = [&before](BytesView glob) { return allows_pattern(before, glob); };
  return std::ranges::all_of(now.keys(), had_keys) &&
         std::ranges::all_of(now.channels(), had_channels) && has_no_more_commands(before, now);
}

bool is_user_no_wider(const AccessRule* before, const AccessRule& now) {
  if (!now.enabled()) return true;
  if (before == nullptr || !before->enabled() || !has_no_more_rights(*before, now)) return false;
  const auto had = [before](const Bytes& hash) {
    return std::ranges::count(before->passwords(), hash) > 0;
  };
  return before->nopass() || (!now.nopass() && std::ranges::all_of(now.passwords(), had));
}

// A key or the user "default" may do everything if it has no rule, and any other user nothing.
bool is_table_no_wider(const RuleTable& before, const RuleTable& now) {
  const bool had_default = before.users().contains(kDefaultUser);
  if (had_default && !now.users().contains(kDefaultUser)) return false;
  const auto stays_confined = [&now](const auto& client) {
    const AccessRule* rule = rule_in(now.clients(), client.first);
    return rule != nullptr && has_no_more_rights(client.second, *rule);
  };
  const auto gains_nothing = [&](const auto& user) {
    return (user.first == kDefaultUser && !had_default) ||
           is_user_no_wider(rule_in(before.users(), user.first), user.second);
  };
  return std::ranges::all_of(before.clients(), stays_confined) &&
         std::ranges::all_of(now.users(), gains_nothing);
}

}  // namespace

bool are_equal(const AccessRule& a, const AccessRule& b) {
  return a.SerializeAsString() == b.SerializeAsString();
}

RuleTable::RuleTable(const RuleSet& rules) : version_(rules.version()) {
  for (const NamedRule& one : rules.clients()) clients_[one.name()] = one.rule();
  for (const NamedRule& one : rules.users()) users_[one.name()] = one.rule();
  if (rules.has_own()) clients_[""] = rules.own();
}

Status RuleTable::follow(const RulesOrder& order, Rules cluster_version) {
  RuleTable next = *this;
  if (replaces_users(order, cluster_version)) {
    probe<"all users replaced">();
    std::erase_if(next.users_, [](const auto& user) { return user.first != kDefaultUser; });
  }
  for (const RuleEdit& edit : order.edits()) {
    if (Status status = next.apply(edit, cluster_version); !status) return status;
  }
  if (next.whole().ByteSizeLong() > kMaxBytes) {
    return bad_input("the rules would exceed 1 MiB together: delete some");
  }
  *this = std::move(next);
  ++version_;
  mark_all_changed();
  return {};
}

Status RuleTable::apply(const RuleEdit& edit, Rules cluster_version) {
  if (!is_name_of_rule(edit.name())) {
    return bad_input("a name has 1 to 64 letters, digits or characters of \"._-@:\"");
  }
  ByName& rules = edit.of_client() ? clients_ : users_;
  if (edit.removes()) {
    const AccessRule* rule = rule_in(rules, edit.name());
    if (rule != nullptr && cluster_version.has(Feature::kExplicitRules) &&
        is_last_limit(edit.of_client(), edit.name(), *rule)) {
      return refusal_to_delete(edit);
    }
    if (rules.erase(edit.name()) > 0) return {};
    return bad_input("'" + edit.name() + "' has no rule: see `steward acl list`");
  }
  const auto [entry, is_new] = rules.try_emplace(edit.name());
  AccessRule& rule = entry->second;
  if (is_new && !edit.of_client() && edit.name() == kDefaultUser) rule = open_rule();
  for (const Bytes& word : edit.words()) {
    if (const Status status = apply_word(rule, word, edit.of_client(), cluster_version); !status) {
      return bad_input("'" + shown_word(word) + "': " + status.error().message);
    }
    if (Status status = check_size(rule); !status) return status;
  }
  return {};
}

Permit RuleTable::permit(BytesView client, const Login& login) const {
  if (login.key_only()) return permit_of_key(client);
  const BytesView name = login.user().empty() ? kDefaultUser : login.user();
  const AccessRule* user = rule_in(users_, name);
  const bool is_valid =
      user == nullptr ? name == kDefaultUser : allows_login(*user, login.credential());
  return is_valid ? Permit(rule_in(clients_, client), user) : Permit::of_revoked_login(name);
}

Permit RuleTable::permit_of_key(BytesView client) const {
  return {rule_in(clients_, client), nullptr};
}

RuleSet RuleTable::whole() const {
  RuleSet all;
  all.set_version(version_);
  for (const auto& [rules, list] :
       {std::pair(&clients_, all.mutable_clients()), std::pair(&users_, all.mutable_users())}) {
    for (const auto& [name, rule] : *rules) {
      NamedRule& one = *list->Add();
      one.set_name(name);
      *one.mutable_rule() = rule;
    }
  }
  return all;
}

RuleSet RuleTable::shown_to(BytesView client, bool is_operator) const {
  RuleSet shown = whole();
  const AccessRule* own = rule_in(clients_, client);
  if (own != nullptr) *shown.mutable_own() = *own;
  if (is_operator) return shown;
  shown.clear_clients();
  if (own == nullptr || allows_auth(*own)) return shown;
  shown.set_hides_users(true);
  shown.clear_users();
  if (const AccessRule* rule = rule_in(users_, kDefaultUser)) {
    NamedRule& user = *shown.add_users();
    user.set_name(Bytes(kDefaultUser));
    (*user.mutable_rule() = *rule).clear_passwords();
  }
  return shown;
}

bool RuleTable::has_same_rules(const RuleTable& other) const {
  const auto same = [](const auto& a, const auto& b) {
    return a.first == b.first && are_equal(a.second, b.second);
  };
  return std::ranges::equal(clients_, other.clients_, same) &&
         std::ranges::equal(users_, other.users_, same);
}

Result<RulesOf> RuleTable::settle_restore(const RuleTable& snapshot, const RulesChoice& choice,
                                          Rules cluster_version) const {
  if (choice.chosen == RulesOf::kSnapshot && cluster_version.has(Feature::kExplicitRules)) {
    RuleTable both = snapshot;
    both.keep_limits_of(*this);
    if (!both.has_same_rules(snapshot) && both.whole().ByteSizeLong() > kMaxBytes) {
      return bad_input(
          "the snapshot's access rules, with those that have to stay so that no client key gains "
          "all rights, would exceed 1 MiB: shorten the cluster's rules of keys, or choose `--acl "
          "cluster`");
    }
  }
  if (choice.chosen) {
    if (choice.seen_version == version_) return *choice.chosen;
    return bad_input(
        "the cluster's access rules were edited during the restore: run the command again");
  }
  if (snapshot.empty() || has_same_rules(snapshot)) return RulesOf::kCluster;
  // An empty table proves nothing, because deleting a user is a revocation too.
  if (version_ == 0) return RulesOf::kSnapshot;
  // The cluster's rules need not be the later ones, because a restore may have brought them back.
  if (choice.is_own_snapshot && is_table_no_wider(snapshot, *this)) return RulesOf::kCluster;
  return bad_input(
      "its access rules differ from the cluster's. Choose with `steward restore --acl snapshot` or "
      "`--acl cluster`, which need Steward 0.5 or later");
}

void RuleTable::keep_limits_of(const RuleTable& cluster) {
  for (const bool of_client : {true, false}) {
    for (const auto& [name, rule] : of_client ? cluster.clients_ : cluster.users_) {
      if (!is_last_limit(of_client, name, rule)) continue;
      const bool is_kept = (of_client ? clients_ : users_).emplace(name, rule).second;
      if (is_kept) probe<"restore keeps a limiting rule of the cluster">();
    }
  }
}

void RuleTable::continue_after_restore(BytesView lasting, RulesOf kept) {
  RuleTable before;
  const bool is_loaded = before.load_page(lasting);
  STEWARD_CHECK(is_loaded);
  if (kept == RulesOf::kCluster || (kept == RulesOf::kClusterIfAny && !before.empty())) {
    *this = before;
  }
  version_ = before.version_ + (empty() && before.empty() ? 0 : 1);
  mark_all_changed();
}

std::optional<Bytes> RuleTable::page() const {
  return version_ == 0 ? std::nullopt : std::optional(whole().SerializeAsString());
}

bool RuleTable::load_page(std::optional<BytesView> page) {
  RuleSet rules;
  if (page && (page->size() > 2 * kMaxBytes || !rules.ParseFromString(Bytes(*page)))) return false;
  *this = RuleTable(rules);
  return true;
}

std::string in_words(const RulesOrder& order, Rules cluster_version) {
  constexpr std::size_t kLongest = 200;
  const bool is_faithful = cluster_version.has(Feature::kFaithfulTitles);
  std::string text = replaces_users(order, cluster_version) ? "acl load:" : "acl";
  for (const RuleEdit& edit : order.edits()) {
    text += edit.removes() ? " delete" : " set";
    text += (edit.of_client() ? " client " : " user ") + edit.name();
    for (const Bytes& word : edit.words()) {
      const std::string shown = shown_word(word);
      const bool is_cut = is_faithful && shown.size() < word.size() && !shown.ends_with("...");
      text += " " + shown + (is_cut ? "..." : "");
    }
  }
  if (!is_faithful) {
    std::ranges::replace_if(
        text, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  }
  return text.size() > kLongest ? text.substr(0, kLongest) + "..." : text;
}

Bytes key_only_login() {
  Login login;
  login.set_key_only(true);
  return login.SerializeAsString();
}

}  // namespace steward::kv
