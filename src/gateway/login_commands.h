// The commands with which a connection says who it is.
#pragma once

#include <optional>
#include <string_view>

#include "gateway/logins.h"

namespace steward::gateway {

void run_auth(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply);
void run_hello(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply);
void run_client_setname(Shared& shared, Session& session, const kv::Command& command,
                        kv::Value& reply);
void run_client_setinfo(Shared& shared, Session& session, const kv::Command& command,
                        kv::Value& reply);

// It is nullopt unless the command is a well-formed login. The name is that of its row.
std::optional<Credentials> credentials_in(std::string_view name, const kv::Command& command);

}  // namespace steward::gateway
