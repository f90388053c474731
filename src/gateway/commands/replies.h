// Turns what the cluster answers into what a Redis client is told.
#pragma once

#include <optional>
#include <string>

#include "common/result.h"
#include "gateway/commands/describe.h"
#include "gateway/resp.h"
#include "service/request/kv.pb.h"

namespace steward::gateway {

// The error for a command that is refused because the gateway stops.
Error stops();

// The error for a request without an answer. `wrote` says whether it had a write.
std::string error_text(const Error& error, bool wrote);

// These add what only the cluster knows to the replies to CONFIG GET and INFO.
kv::Value completed_settings(const Bytes& settings, const std::optional<kv::Memory>& memory,
                             const Bytes& keyspace_events);
kv::Value completed_info(InfoText info, const kv::Value& keys,
                         const std::optional<kv::Memory>& memory);

// The reply to an EXEC whose watched keys have changed.
inline BytesView aborted_transaction(Protocol protocol) {
  return protocol == Protocol::kResp3 ? "_\r\n" : "*-1\r\n";
}

}  // namespace steward::gateway
