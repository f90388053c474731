#include "gateway/commands/replies.h"

#include <fmt/format.h>

#include <utility>

#include "gateway/commands/config_commands.h"

namespace steward::gateway {

Error stops() { return {ErrorCode::kUnavailable, "the gateway is stopping: nothing was done"}; }

// Clients repeat by themselves what was answered CLUSTERDOWN, as they may with reads; an error that
// they do not know they hand to whoever asked.
std::string error_text(const Error& error, bool wrote) {
  const bool unknown = error.code == ErrorCode::kUnknown;
  if (unknown && wrote) return "UNKNOWN " + error.message;
  if (error.code == ErrorCode::kPermission) return "NOPERM " + error.message;
  const bool unavailable =
      unknown || error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kUnhealthy;
  return (unavailable ? "CLUSTERDOWN " : "ERR ") + error.message;
}

kv::Value completed_settings(const Bytes& settings, const std::optional<kv::Memory>& memory,
                             const Bytes& keyspace_events) {
  kv::Value reply;
  reply.ParseFromString(settings);
  if (kv::Value* limit = setting_in(reply, kMemoryParameter)) {
    limit->set_bulk(std::to_string(memory ? memory->limit() : 0));
  }
  if (kv::Value* events = setting_in(reply, kEventsParameter)) events->set_bulk(keyspace_events);
  return reply;
}

kv::Value completed_info(InfoText info, const kv::Value& keys,
                         const std::optional<kv::Memory>& memory) {
  std::string& text = info.text;
  if (keys.has_error() && text.empty()) return keys;
  if (keys.has_integer() && info.wants_memory && memory) {
    text += text.empty() ? "# Memory\r\n" : "\r\n# Memory\r\n";
    text += fmt::format("used_memory:{}\r\nmaxmemory:{}\r\nmaxmemory_policy:noeviction\r\n",
                        memory->used(), memory->limit());
  }
  if (keys.has_integer() && info.wants_keyspace) {
    text += text.empty() ? "# Keyspace\r\n" : "\r\n# Keyspace\r\n";
    if (keys.integer() > 0) {
      text += fmt::format("db0:keys={},expires={},avg_ttl=0\r\n", keys.integer(),
                          memory ? memory->deadlines() : 0);
    }
  }
  kv::Value reply;
  reply.mutable_verbatim()->set_text(std::move(text));
  return reply;
}

}  // namespace steward::gateway
