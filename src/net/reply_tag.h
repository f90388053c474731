// A client names the replies that it wants in the serial number of its TLS certificate, so a server
// knows them before the first frame (docs/protocols/clients.md#connections). The tag only selects
// connections of the same key. The client still compares the whole origin.
#pragma once

#include <cstdint>

#include "common/bytes.h"

namespace steward::net {

using ReplyTag = std::uint64_t;

inline constexpr ReplyTag kEveryReply = 1;
inline constexpr ReplyTag kNoReply = 2;  // The connection carries no updates.

// An origin that is too short to be random tells no processes apart. The tag of any other is
// above the two constants and kGuestProcess.
inline ReplyTag reply_tag_of(BytesView origin) {
  return origin.size() < sizeof(ReplyTag) ? kEveryReply : read_u64(origin, 0) >> 1 | 8;
}

}  // namespace steward::net
