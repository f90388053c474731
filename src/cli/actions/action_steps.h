// An operator's steps with actions, which need several approvals (docs/protocols/approvals.md).
#pragma once

#include <string>

#include "cli/client/site_client.h"
#include "wire/action.pb.h"

namespace steward::cli {

inline constexpr const char* kRemedyForJointOperator =
    ". Where several operators are required, one has only the rights that they have granted to it "
    "with `steward acl set --key`";

// An operator can replace its action at any time, so a name is a whole digest.
inline std::string action_name(BytesView encoded) { return crypto::sha256(encoded).hex(); }

// It adds this advice to the error of a pending action, for a command that has more to do.
inline Error with_sequel(Error error, const std::string& advice) {
  if (error.code == ErrorCode::kUnhealthy) error.message += ". " + advice;
  return error;
}

// A refusal is an error.
Result<wire::ActionResult> take_action_step(SiteClient& client, const wire::ActionStep& step = {});

// These return the result of the action if this approval was the last that it needed. While it is
// pending, the error has the code kUnhealthy, and says what the next operator runs.
Result<Bytes> approve_action(SiteClient& client, const Bytes& encoded,
                             const wire::ActionResult& before);
Result<Bytes> propose_action(SiteClient& client, wire::Action effect);
Result<Bytes> propose_payload(SiteClient& client, Bytes payload);

}  // namespace steward::cli
