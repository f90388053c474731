// The commands with which a connection says who it is.
#pragma once

#include <optional>

#include "gateway/login/logins.h"

namespace steward::gateway {

void run_auth(const LocalCall& call);
void run_hello(const LocalCall& call);
void run_client_setname(const LocalCall& call);
void run_client_setinfo(const LocalCall& call);

// These return nullopt unless the command is a well-formed login.
std::optional<Credentials> credentials_of_auth(const kv::Command& command);
std::optional<Credentials> credentials_of_hello(const kv::Command& command);

}  // namespace steward::gateway
