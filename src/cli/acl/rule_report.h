// What `steward acl` says about the rules. They go to standard output, and warnings about what an
// operator may not expect go to standard error.
#pragma once

#include <string>

#include "crypto/key_directory.h"
#include "service/access/access.pb.h"

namespace steward::cli {

// Returns nullptr if there is none. The user "default" always has a rule.
const kv::AccessRule* find_rule(const kv::RuleSet& rules, bool of_client, const std::string& name);

std::string describe_user(const std::string& name, kv::AccessRule rule);  // It shows no hash.
void warn_about_open_access(const kv::RuleSet& rules, const crypto::KeyDirectory& keys);

// `rules` are those after the edit.
void report_edit(const kv::RuleEdit& edit, const kv::RuleSet& rules,
                 const crypto::KeyDirectory& keys);
// Prints each rule that a load adds, changes or deletes, and returns their number.
std::size_t report_load(const kv::RuleSet& before, const kv::RuleSet& after,
                        const crypto::KeyDirectory& keys);
void report_rules(const kv::RuleSet& rules, const crypto::KeyDirectory& keys);
// Only this form has the hashes of passwords.
void report_rules_as_json(const kv::RuleSet& rules, const crypto::KeyDirectory& keys);

}  // namespace steward::cli
