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

// Gateways order barriers to find out whether a site works, so no client need be waiting for one.
inline bool is_barrier(const verify::CheckedUpdate& checked) {
  constexpr std::size_t kLargestBarrier = 192;
  wire::SignedUpdate outer;
  wire::Update update;
  return checked.encoded.size() <= kLargestBarrier && outer.ParseFromString(checked.encoded) &&
         update.ParseFromString(outer.update()) && update.is_barrier();
}

}  // namespace steward::replica
