// What both architectures do with clients' updates in the same way.
#pragma once

#include <vector>

#include "protocol/site/application.h"
#include "server/step/outbox.h"
#include "server/verify/inbound.h"
#include "wire/inquiries.h"

namespace steward::ordering {

// While one message with updates is on its way, further updates are gathered for this long.
inline constexpr Duration kGatherUpdatesFor = 2ms;

inline site::UpdateKey key_of(const verify::CheckedUpdate& update) {
  return {update.client, update.session, update.timestamp};
}

inline site::UpdateKey key_of(const Bytes& client, const wire::UpdateName& name) {
  return {client, name.session(), name.timestamp()};
}

inline wire::UpdateName name_of(const site::UpdateKey& key, std::size_t bytes) {
  return wire::update_name(key.session, key.timestamp, bytes);
}

void send_inquiry(const std::vector<ServerId>& to, wire::Inquiry inquiry, step::Outbox& box,
                  bool overdue = false);

// Sends encoded updates in as few messages as the limits allow. `overdue` tells a leader that it
// seems to pass over them.
void send_updates(const std::vector<ServerId>& to, const std::vector<Bytes>& updates,
                  step::Outbox& box, bool overdue = false);

}  // namespace steward::ordering
