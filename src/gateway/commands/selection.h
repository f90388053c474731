// SELECT, and what a connection may do after one was refused. Its client may have sent further
// commands without reading the error, and those are not meant for the database that it had before.
#pragma once

#include <optional>
#include <string_view>

#include "gateway/session.h"
#include "service/request/command_spec.h"

namespace steward::gateway {

// With accountability, it also selects the states that an operator has regenerated.
void run_select(const LocalCall& call);
// Takes a SELECT that has failed for any reason, such as a missing permission.
void note_refused_select(const Shared& shared, Session& session, const kv::Command& command);

// Returns the error if the connection's selection does not allow this command of the service.
std::optional<std::string_view> check_selection(const Session& session,
                                                const kv::CommandSpec& spec);

}  // namespace steward::gateway
