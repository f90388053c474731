// Which requests of clients and operators a server takes before it is ready for all of them, and
// what servers and trusted nodes alike say about the updates that they hold.
#pragma once

#include <utility>
#include <variant>

#include "common/probe.h"
#include "server/ordering/ordering.h"
#include "server/ordering/updates.h"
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
         std::holds_alternative<wire::Inquiry>(request) ||
         std::holds_alternative<verify::RefreshOrdered>(request);
}

// Gateways order barriers to find out whether a site works, so no client need be waiting for one.
inline constexpr std::size_t kLargestBarrier = 192;
inline bool is_barrier(const verify::CheckedUpdate& checked) {
  wire::SignedUpdate outer;
  wire::Update update;
  return checked.encoded.size() <= kLargestBarrier && outer.ParseFromString(checked.encoded) &&
         update.ParseFromString(outer.update()) && update.is_barrier();
}

inline void tell_full(step::ConnectionId connection, const site::UpdateKey& key,
                      step::Outbox& box) {
  probe<"server says that it is full">();
  box.output().to_clients.push_back(
      {connection, key.client, wire::notice_of_full(key.session, key.timestamp)});
}

// `is_answered` returns whether an update needs no ordering, and sends its reply if there is one.
template <class IsAnswered>
void tell_holdings(step::ConnectionId connection, const wire::Inquiry& inquiry,
                   const IsAnswered& is_answered, ordering::Ordering& ordering, step::Outbox& box) {
  const auto lacks = [&](const wire::UpdateName& name) {
    const site::UpdateKey key = ordering::key_of(inquiry.client(), name);
    if (is_answered(key, name.bytes()) || ordering.holds(key)) return false;
    ordering.expect_copy(key);
    return true;
  };
  const auto fits = [&](std::size_t bytes) { return ordering.has_room(inquiry.client(), bytes); };
  step::ToClient answer{connection, inquiry.client(), {}};
  *answer.message.mutable_holdings() = wire::holdings_for(inquiry, lacks, fits);
  box.output().to_clients.push_back(std::move(answer));
}

}  // namespace steward::replica
