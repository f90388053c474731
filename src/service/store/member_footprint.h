// Which members of collections a request touches
// (docs/protocols/collections.md#members-in-the-graph).
#pragma once

#include "service/request/checked_command.h"
#include "service/store/touched.h"

namespace steward::kv {

// `map` is the state before the request. The members that are written do not depend on it.
audit::MemberUses member_uses(const Keyspace& map, const CheckedRequest& checked);

}  // namespace steward::kv
