// Turns the lines of an ACL file into the one update that loads them
// (docs/protocols/permissions.md#loading-a-file).
#pragma once

#include <vector>

#include "cli/acl/acl_file.h"
#include "cli/acl/password_receipts.h"

namespace steward::cli {

struct LoadOrder {
  kv::RulesOrder order;
  kv::RuleSet after;  // The order leads to these rules unless somebody else edits them meanwhile.
  bool changes_rules = false;
};

// It hashes each password for which there is no receipt, on several threads, and shows its progress
// on standard error if that takes long.
Result<LoadOrder> prepare_load(const std::vector<FileRule>& file, kv::RuleSet before,
                               PasswordReceipts& receipts);

// Fails unless the servers' answer shows that the order has had its full effect.
Status check_load(const LoadOrder& load, const kv::RuleSet& answer);

}  // namespace steward::cli
