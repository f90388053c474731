// Which members of collections a request touches
// (docs/protocols/collections.md#members-in-the-graph).
#pragma once

#include "service/audit/touched.h"
#include "service/kv/command_spec.h"

namespace steward::kv {

// Whether it leaves the same members behind, whichever were there.
bool overwrites_members(const CommandSpec& spec, const Command& command);

// `map` is the state before the request. The members that are written do not depend on it.
audit::MemberUses member_uses(const Keyspace& map, const Request& request);

}  // namespace steward::kv
