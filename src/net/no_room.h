// How a server tells a client that it has no room for its connection, and how that is worded.
#pragma once

#include <optional>
#include <string>

#include "common/bytes.h"
#include "wire/client.pb.h"

namespace steward::net {

Bytes no_room_frame(const wire::ConnectionRefusal& refusal);

// Takes untrusted bytes. If they are such a frame, it returns why the connection ends.
std::optional<std::string> read_no_room(BytesView frame);

// Whether read_no_room() has given this reason for the end of a connection.
bool is_no_room(const std::string& reason);

// Names the limit and the remedy.
std::string describe_limit(const wire::ConnectionRefusal& refusal);

}  // namespace steward::net
