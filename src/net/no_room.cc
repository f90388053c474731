#include "net/no_room.h"

#include <fmt/core.h>

#include <cstddef>
#include <string_view>

#include "wire/schema.h"

namespace steward::net {
namespace {

constexpr std::string_view kNoRoom = "the server has no room for this connection: ";
constexpr std::size_t kMostRefusalBytes = 64;

}  // namespace

Bytes no_room_frame(const wire::ConnectionRefusal& refusal) {
  wire::ClientMessage message;
  *message.mutable_connection_refusal() = refusal;
  return message.SerializeAsString();
}

std::optional<std::string> read_no_room(BytesView frame) {
  if (frame.size() > kMostRefusalBytes ||
      wire::first_field(frame) != wire::ClientMessage::kConnectionRefusalFieldNumber) {
    return std::nullopt;
  }
  wire::ClientMessage message;
  if (!message.ParseFromString(Bytes(frame))) return std::nullopt;
  return std::string(kNoRoom) + describe_limit(message.connection_refusal());
}

bool is_no_room(const std::string& reason) { return reason.starts_with(kNoRoom); }

std::string describe_limit(const wire::ConnectionRefusal& refusal) {
  if (refusal.limit() == wire::LIMIT_OPEN_FILES) {
    return fmt::format(
        "the server's limit on open files allows only {} connections of clients; raise its "
        "`ulimit -n` (with systemd: LimitNOFILE)",
        refusal.connections());
  }
  if (refusal.limit() == wire::LIMIT_OPERATORS) {
    return fmt::format(
        "even the {} connections that are reserved for operators are in use; give gateways and "
        "programs a key that is not an operator's",
        refusal.connections());
  }
  return fmt::format(
      "a server accepts at most {} connections of clients; stop some gateways or programs, or let "
      "applications share a gateway",
      refusal.connections());
}

}  // namespace steward::net
