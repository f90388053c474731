// Which requests of clients and operators a server takes before it is ready for all of them.
#pragma once

#include <variant>

#include "server/verify/inbound.h"
#include "wire/sessions.h"

namespace steward::replica {

// A server answers these even before it has replayed its log.
inline bool needs_no_state(const verify::ClientInbound& request) {
  const auto* query = std::get_if<wire::Query>(&request);
  return std::holds_alternative<wire::StatusRequest>(request) ||
         std::holds_alternative<verify::EpochAsked>(request) ||
         std::holds_alternative<verify::FoundingAsked>(request) ||
         (query != nullptr && query->id() == wire::kEpochProbeId);
}

// A server drops these until its cluster version is raised. Reads wait for that instead.
inline bool needs_newest_version(const verify::ClientInbound& request) {
  return std::holds_alternative<verify::CheckedUpdate>(request) ||
         std::holds_alternative<verify::RefreshOrdered>(request);
}

}  // namespace steward::replica
