// The subcommands of ACL, which show the gateway's copy of the rules. ACL LOG is in acl_log.h.
#pragma once

#include "gateway/session.h"

namespace steward::gateway {

void run_acl_cat(const LocalCall& call);
void run_acl_getuser(const LocalCall& call);
void run_acl_list(const LocalCall& call);
void run_acl_users(const LocalCall& call);
void run_acl_whoami(const LocalCall& call);
// It answers all subcommands that would change or store rules.
void refuse_acl_change(const LocalCall& call);

}  // namespace steward::gateway
