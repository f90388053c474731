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
  // Fails if the operator has to choose.
  Status settle(const wire::RestoreProgress& progress);
  // Puts the decision into the last step, unless the cluster's rules have been edited since.
  Status confirm(const wire::RestoreProgress& progress, wire::RestoreEnd& end) const;
  // Prints the rules that are kept and dropped. The restore is done.
  void report() const;

 private:
  Status check_names_of_keys(const kv::RuleSet& kept) const;

  const SiteClientOptions& options_;
  RulesChoice choice_;
  kv::RuleSet of_snapshot_;
  kv::RuleSet of_cluster_;
  std::optional<RulesOf> kept_;  // It is empty if there was nothing to settle.
};

}  // namespace steward::cli
