// Decides who a connection is, from the access rules and the gateway's password file.
#pragma once

#include <optional>
#include <string_view>

#include "gateway/session.h"

namespace steward::gateway {

// They point into an AUTH or HELLO command.
struct Credentials {
  BytesView command;
  BytesView user;
  BytesView password;
};

// Whether a new connection is the user "default" without saying a password.
bool is_open_to_all(const Shared& shared);
void log_out(const Shared& shared, Session& session);

bool is_in_password_file(const Shared& shared, const Credentials& given);
// Whether the session is logged in, and needs a password of the file that the file does not have.
// The servers cannot notice that.
bool lacks_file_password(const Shared& shared, const Session& session);
// Starts the slow check if one is needed. While this returns true, the session waits to be woken.
bool awaits_password_check(Shared& shared, Session& session, const Credentials& given);
// Call it once nothing is awaited. It returns the error, after which the earlier login remains.
std::optional<std::string_view> log_in(Shared& shared, Session& session, const Credentials& given);

// The connection's user in the Accountability Graph. Only a login gives the name of a rule's user.
std::string_view author_of(const Shared& shared, const Session& session);

}  // namespace steward::gateway
