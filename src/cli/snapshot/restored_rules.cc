#include "cli/snapshot/restored_rules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <string>
#include <utility>

#include "cli/acl/rule_report.h"
#include "cli/client/presentable.h"
#include "cli/client/store_order.h"
#include "cli/snapshot/held_state.h"
#include "net/link_word.h"
#include "process/output.h"
#include "server/state/page_keys.h"
#include "service/store/kv_store.h"

namespace steward::cli {
namespace {

constexpr PageKey kPageOfAcl = state::kServicePages + kv::kAccessPage;

// Another service may have a page with the same key, which then holds no rules.
kv::RuleSet rules_in_page(BytesView page) {
  kv::RuleSet rules;
  if (page.size() > 2 * kv::RuleTable::kMaxBytes || !rules.ParseFromString(Bytes(page))) return {};
  return rules;
}

// Returns a line for each rule of `rules` that `except` does not have in the same form.
std::string list_rules_except(const kv::RuleSet& rules, const kv::RuleSet& except = {}) {
  std::string lines;
  for (const bool of_client : {true, false}) {
    for (const kv::NamedRule& one : of_client ? rules.clients() : rules.users()) {
      const kv::AccessRule* other = find_rule(except, of_client, one.name());
      if (other != nullptr && kv::are_equal(*other, one.rule())) continue;
      const std::string line = of_client
                                   ? "key " + one.name() + " " + kv::describe_rule(one.rule(), true)
                                   : describe_user(one.name(), one.rule());
      lines += "  " + net::printable(line, 2 * kv::kMaxRuleBytes) + "\n";
    }
  }
  return lines.empty() ? "  none\n" : lines;
}

// Servers supply a state even during a restore, when they answer no read.
Result<kv::RuleSet> rules_in_held_state(const process::OwnClient& own,
                                        const HeldState::Options& options) {
  const auto held = HeldState::open(own, options);
  if (!held) return held.error();
  kv::RuleSet rules;
  const Status read = (*held)->read(
      {.page = [&rules](PageKey /*key*/, BytesView page) { rules = rules_in_page(page); },
       .wants = [](PageKey key) { return key == kPageOfAcl; }});
  if (!read) return read.error();
  return rules;
}

bool follows_choice_of_rules(const wire::RestoreProgress& progress) {
  return Rules(progress.cluster_version()).has(Feature::kChosenRestoreRules);
}

// These words of RuleTable::summary are part of Feature::kPermissions.
bool had_rules_at_last_step(const wire::RestoreProgress& progress) {
  return progress.replaced_settings().find("rules of clients") != Bytes::npos;
}

Error refusal_over_rules(std::string reason, const wire::RestoreProgress& progress) {
  if (progress.phase() == wire::RestoreProgress::UNDER_WAY) {
    reason += ". Clients wait for the unfinished restore until then, or until you give --cancel";
  }
  return bad_input(std::move(reason));
}

}  // namespace

void RestoredRules::note_page(PageKey key, BytesView content) {
  if (key == kPageOfAcl) of_snapshot_ = rules_in_page(content);
}

Result<kv::RuleSet> RestoredRules::ask_cluster(const wire::RestoreProgress& progress) const {
  if (follows_choice_of_rules(progress)) return rules_in_page(progress.access_rules());
  if (progress.phase() != wire::RestoreProgress::UNDER_WAY) {
    kv::Request question;
    question.set_rules_order("");
    const auto response = submit_store_order(options_, question);
    if (!response) return response.error();
    return rules_in_page(response->rules());
  }
  const auto loaded = own_client(options_.connection);
  if (!loaded) return loaded.error();
  process::OwnClient own = **loaded;
  HeldState::Options hold{options_.site, options_.deadline};
  (void)follow_to_next_epoch(own, hold.site);  // A restore outlasts changes of the configuration.
  auto rules = rules_in_held_state(own, hold);
  if (rules) return rules;
  return Error{
      rules.error().code,
      "cannot read the cluster's access rules during the restore: " + rules.error().message +
          ". You can also give --cancel, and then restore from the start"};
}

// Rules apply by name, so a gateway that has another name here would escape its rule.
Status RestoredRules::check_names_of_keys(const kv::RuleSet& kept) const {
  if (choice_.chosen || choice_.is_own_snapshot) return {};
  const auto own = own_client(options_.connection);
  if (!own) return own.error();
  const crypto::KeyDirectory& keys = (*own)->keys();
  std::set<std::string> absent;
  std::set<std::string> unconfined;
  for (const kv::NamedRule& one : of_snapshot_.clients()) absent.insert(presentable(one.name()));
  for (std::size_t i = 0; i < keys.clients.size(); ++i) {
    const std::string name = keys.client_name(i);
    absent.erase(name);
    if (!keys.is_operator(keys.clients[i]) && find_rule(kept, true, name) == nullptr) {
      unconfined.insert(name);
    }
  }
  if (absent.empty() || unconfined.empty()) return {};
  return bad_input(fmt::format(
      "nothing is restored, because the snapshot confines keys that this cluster lacks ({}), and "
      "no rule would limit these of its keys: {}. Stop their gateways, run the command again with "
      "`--acl snapshot`, and then confine them with `steward acl set --key`",
      fmt::join(absent, ", "), fmt::join(unconfined, ", ")));
}

Status RestoredRules::settle(const wire::RestoreProgress& progress, bool were_edited) {
  const kv::RuleTable snapshot(of_snapshot_);
  const bool is_followed = follows_choice_of_rules(progress);
  // A question about rules would be an update of any other service, which then is no longer empty.
  const bool may_drop_unseen =
      choice_.chosen == RulesOf::kSnapshot && progress.phase() == wire::RestoreProgress::UNDER_WAY;
  const bool matters = is_followed ? progress.has_access_rules()
                                   : !snapshot.empty() || were_edited || may_drop_unseen;
  if (!matters) return {};
  auto asked = ask_cluster(progress);
  if (!asked) return asked.error();
  of_cluster_ = *std::move(asked);
  may_hold_state_ =
      !of_cluster_.has_own() || kv::Permit(&of_cluster_.own(), nullptr).may_read_everything();
  of_cluster_.clear_own();
  const kv::RuleTable cluster(of_cluster_);
  choice_.seen_version = cluster.version();
  const auto kept = cluster.settle_restore(snapshot, choice_, Rules(progress.cluster_version()));
  if (!kept && choice_.chosen) {
    return refusal_over_rules("nothing is restored, because " + kept.error().message, progress);
  }
  if (!kept) {
    process::remark("Access rules that only the snapshot has:\n{}",
                    list_rules_except(of_snapshot_, of_cluster_));
    process::remark("Access rules that only the cluster has:\n{}",
                    list_rules_except(of_cluster_, of_snapshot_));
    return refusal_over_rules(
        "nothing is restored, because the snapshot and the cluster have different access rules, "
        "and either may grant what the other forbids or has revoked. Run the command again with "
        "`--acl snapshot` or `--acl cluster` to say whose rules to keep",
        progress);
  }
  const RulesOf unasked = cluster.empty() ? RulesOf::kSnapshot : RulesOf::kCluster;
  if (!is_followed && *kept != unasked && !cluster.has_same_rules(snapshot)) {
    return refusal_over_rules(
        cluster.empty()
            ? "at its version, a cluster without access rules takes the snapshot's. Accept "
              "that with `--acl snapshot`, or run `steward rules --raise` first"
            : "at its version, a cluster keeps its own access rules if it has any. First "
              "run `steward rules --raise`, or delete them all with `steward acl delete`",
        progress);
  }
  const Status named =
      check_names_of_keys(*kept == RulesOf::kSnapshot ? of_snapshot_ : of_cluster_);
  if (!named) return refusal_over_rules(named.error().message, progress);
  kept_ = *kept;
  keeps_limits_ = Rules(progress.cluster_version()).has(Feature::kExplicitRules);
  return {};
}

Status RestoredRules::confirm(const wire::RestoreProgress& progress, wire::RestoreEnd& end) const {
  if (!kept_) return {};
  end.set_seen_rules_version(of_cluster_.version());
  end.set_takes_snapshots_rules(kept_ == RulesOf::kSnapshot);
  if (!may_hold_state_) return {};  // report() then notices an edit that has changed the outcome.
  const auto now = ask_cluster(progress);
  if (!now) return now.error();
  if (now->version() == of_cluster_.version()) return {};
  return refusal_over_rules(
      "the cluster's access rules were edited during the restore: run the command again", progress);
}

Status RestoredRules::report(const wire::RestoreProgress& progress) const {
  const bool had_acl = had_rules_at_last_step(progress);
  if (!kept_) {
    if (had_acl) fmt::print("The snapshot has no access rules, so the cluster keeps its own.\n");
    return {};
  }
  // Servers ignore the decision before Feature::kChosenRestoreRules.
  if (had_acl == kv::RuleTable(of_cluster_).empty()) {
    return Error{ErrorCode::kUnknown,
                 "the data is restored, but the cluster's access rules were edited at the last "
                 "moment, so the wrong ones may be in force: check `steward acl list` at once"};
  }
  if (!had_acl && kv::RuleTable(of_snapshot_).empty()) return {};
  const bool takes = kept_ == RulesOf::kSnapshot;
  const kv::RuleSet& chosen = takes ? of_snapshot_ : of_cluster_;
  fmt::print("Access rules kept, from the {}:\n{}", takes ? "snapshot" : "cluster",
             list_rules_except(chosen));
  kv::RuleTable table(chosen);
  if (keeps_limits_) table.keep_limits_of(kv::RuleTable(of_cluster_));
  const kv::RuleSet kept = table.shown_to("", true);
  if (!table.has_same_rules(kv::RuleTable(chosen))) {
    fmt::print("Access rules also kept, because their owners would otherwise have all rights:\n{}",
               list_rules_except(kept, chosen));
  }
  fmt::print("Access rules dropped, from the {}:\n{}", takes ? "cluster" : "snapshot",
             list_rules_except(takes ? of_cluster_ : of_snapshot_, kept));
  if (const auto own = own_client(options_.connection))
    warn_about_open_access(kept, (*own)->keys());
  return {};
}

}  // namespace steward::cli
