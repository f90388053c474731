// A gateway's copy of the access rules (docs/protocols/permissions.md). One thread.
#pragma once

#include "service/access/rule_table.h"

namespace steward::gateway {

struct Permissions {
  kv::Permit permit(const kv::Login& login) const { return table.permit("", login); }
  // It is null if there is no such user.
  const kv::AccessRule* rule_of(BytesView user) const {
    const auto found = table.users().find(user);
    if (found != table.users().end()) return &found->second;
    return user == kv::kDefaultUser ? &kv::open_rule() : nullptr;
  }

  kv::RuleTable table;
  bool hides_users = false;  // as in kv::RuleSet
  bool is_known = true;      // It is false from the gateway's start until the cluster has answered.
  bool is_current = true;    // It is also false while newer rules are being read.
};

inline constexpr std::string_view kRulesUnknown =
    "CLUSTERDOWN the gateway has not yet read the access rules from the cluster: try again";
inline constexpr std::string_view kUsersHidden =
    "NOPERM the rule of this gateway's key hides the users: an operator allows logins with "
    "`steward acl set --key NAME -- +auth`";

inline BytesView user_name(const kv::Login& login) {
  return login.user().empty() ? kv::kDefaultUser : login.user();
}

}  // namespace steward::gateway
