#include "cli/snapshot/restored_rules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <string>
#include <utility>

#include "cli/acl/rule_report.h"
#include "cli/client/presentable.h"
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
    if (!keys.may_inspect(keys.clients[i]) && find_rule(kept, true, name) == nullptr) {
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

Status RestoredRules::settle(const wire::RestoreProgress& progress) {
  if (!progress.has_access_rules()) return {};  // The cluster runs another service.
  of_cluster_ = rules_in_page(progress.access_rules());
  const kv::RuleTable snapshot(of_snapshot_);
  const kv::RuleTable cluster(of_cluster_);
  choice_.seen_version = cluster.version();
  const auto kept = cluster.settle_restore(snapshot, choice_, Rules::newest());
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
  const Status named =
      check_names_of_keys(*kept == RulesOf::kSnapshot ? of_snapshot_ : of_cluster_);
  if (!named) return refusal_over_rules(named.error().message, progress);
  kept_ = *kept;
  return {};
}

Status RestoredRules::confirm(const wire::RestoreProgress& progress, wire::RestoreEnd& end) const {
  if (!kept_) return {};
  end.set_seen_rules_version(of_cluster_.version());
  end.set_takes_snapshots_rules(kept_ == RulesOf::kSnapshot);
  if (rules_in_page(progress.access_rules()).version() == of_cluster_.version()) return {};
  return refusal_over_rules(
      "the cluster's access rules were edited during the restore: run the command again", progress);
}

void RestoredRules::report() const {
  if (!kept_ || (kv::RuleTable(of_cluster_).empty() && kv::RuleTable(of_snapshot_).empty())) return;
  const bool takes = kept_ == RulesOf::kSnapshot;
  const kv::RuleSet& chosen = takes ? of_snapshot_ : of_cluster_;
  fmt::print("Access rules kept, from the {}:\n{}", takes ? "snapshot" : "cluster",
             list_rules_except(chosen));
  kv::RuleTable table(chosen);
  table.keep_limits_of(kv::RuleTable(of_cluster_));
  const kv::RuleSet kept = table.shown_to("", true);
  if (!table.has_same_rules(kv::RuleTable(chosen))) {
    fmt::print("Access rules also kept, because their owners would otherwise have all rights:\n{}",
               list_rules_except(kept, chosen));
  }
  fmt::print("Access rules dropped, from the {}:\n{}", takes ? "cluster" : "snapshot",
             list_rules_except(takes ? of_cluster_ : of_snapshot_, kept));
  if (const auto own = own_client(options_.connection))
    warn_about_open_access(kept, (*own)->keys());
}

}  // namespace steward::cli
