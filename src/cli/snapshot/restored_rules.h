// Settles and tells which access rules `steward restore` leaves in force
// (docs/protocols/permissions.md#restores). Not thread-safe.
#pragma once

#include <optional>

#include "cli/client/site_client.h"
#include "service/access/rule_table.h"
#include "wire/restore.pb.h"

namespace steward::cli {

// Call the methods in their order. Each `progress` is the cluster's latest answer, which for
// settle() and confirm() must be to a step with `asks_for_rules`.
class RestoredRules {
 public:
  // `options` name the cluster, and outlive this object.
  RestoredRules(const SiteClientOptions& options, RulesChoice choice)
      : options_(options), choice_(choice) {}

  void note_page(PageKey key, BytesView content);  // It takes each page of the snapshot.
  // Fails if the operator has to choose, or if the cluster's version cannot follow the choice.
  // `were_edited` says that the cluster is known to have edited its rules.
  Status settle(const wire::RestoreProgress& progress, bool were_edited);
  // Puts the decision into the last step, unless the cluster's rules have been edited since.
  Status confirm(const wire::RestoreProgress& progress, wire::RestoreEnd& end) const;
  // Prints the rules that are kept and dropped. The restore is done.
  Status report(const wire::RestoreProgress& progress) const;

 private:
  Result<kv::RuleSet> ask_cluster(const wire::RestoreProgress& progress) const;
  Status check_names_of_keys(const kv::RuleSet& kept) const;

  const SiteClientOptions& options_;
  RulesChoice choice_;
  kv::RuleSet of_snapshot_;
  kv::RuleSet of_cluster_;
  bool may_hold_state_ = true;   // That needs the right to read everything.
  std::optional<RulesOf> kept_;  // It is empty if there was nothing to settle.
  bool keeps_limits_ = false;    // The cluster has Feature::kExplicitRules.
};

}  // namespace steward::cli
