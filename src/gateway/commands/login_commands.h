// The commands with which a connection says who it is.
#pragma once

#include <optional>

#include "gateway/login/logins.h"

namespace steward::gateway {

void run_auth(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply);
void run_hello(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply);
void run_client_setname(Shared& shared, Session& session, const kv::Command& command,
                        kv::Value& reply);
void run_client_setinfo(Shared& shared, Session& session, const kv::Command& command,
                        kv::Value& reply);

// These return nullopt unless the command is a well-formed login.
std::optional<Credentials> credentials_of_auth(const kv::Command& command);
std::optional<Credentials> credentials_of_hello(const kv::Command& command);

}  // namespace steward::gateway
