// Builds the messages that name updates instead of carrying them (docs/protocols/repeats.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "wire/client.pb.h"
#include "wire/limits.h"

namespace steward::wire {

inline UpdateName update_name(std::uint64_t session, std::uint64_t timestamp, std::size_t bytes) {
  UpdateName name;
  name.set_session(session);
  name.set_timestamp(timestamp);
  name.set_bytes(static_cast<std::uint32_t>(bytes));
  return name;
}

// Adds the name to the last inquiry, or begins another if that is full or about another key.
inline void add_name(std::vector<Inquiry>& inquiries, BytesView client, UpdateName name) {
  if (inquiries.empty() || inquiries.back().client() != client ||
      std::cmp_equal(inquiries.back().updates_size(), limits::kMaxNamedUpdates)) {
    inquiries.emplace_back().set_client(Bytes(client));
  }
  *inquiries.back().add_updates() = std::move(name);
}

// `lacks` is asked about each name in turn. `has_room` is given the bytes of a lacking update
// together with those of the earlier ones that have fitted.
template <class Lacks, class HasRoom>
Holdings holdings_for(const Inquiry& inquiry, const Lacks& lacks, const HasRoom& has_room) {
  Holdings holdings;
  holdings.set_id(inquiry.id());
  holdings.set_client(inquiry.client());
  std::size_t wanted_bytes = 0;
  for (const UpdateName& name : inquiry.updates()) {
    if (!lacks(name)) continue;
    const bool fits = has_room(wanted_bytes + name.bytes());
    if (fits) wanted_bytes += name.bytes();
    *(fits ? holdings.add_unknown() : holdings.add_full()) = name;
  }
  return holdings;
}

// A server sends this at once for an update that it has dropped for lack of room.
inline ClientMessage notice_of_full(std::uint64_t session, std::uint64_t timestamp) {
  ClientMessage message;
  *message.mutable_holdings()->add_full() = update_name(session, timestamp, 0);
  return message;
}

}  // namespace steward::wire
