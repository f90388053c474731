// The subcommands of ACL, which show the gateway's copy of the rules. ACL LOG is in acl_log.h.
#pragma once

#include "gateway/session.h"

namespace steward::gateway {

void run_acl_cat(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply);
void run_acl_getuser(Shared& shared, Session& session, const kv::Command& command,
                     kv::Value& reply);
void run_acl_list(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply);
void run_acl_users(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply);
void run_acl_whoami(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply);
// It answers all subcommands that would change or store rules.
void refuse_acl_change(Shared& shared, Session& session, const kv::Command& command,
                       kv::Value& reply);

}  // namespace steward::gateway
