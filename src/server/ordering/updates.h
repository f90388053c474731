// What both architectures do with clients' updates in the same way.
#pragma once

#include <algorithm>
#include <variant>
#include <vector>

#include "protocol/site/application.h"
#include "server/step/outbox.h"
#include "server/verify/inbound.h"

namespace steward::ordering {

// While one message with updates is on its way, further updates are gathered for this long.
inline constexpr Duration kGatherUpdatesFor = 2ms;

inline site::UpdateKey key_of(const verify::CheckedUpdate& update) {
  return {update.client, update.session, update.timestamp};
}

// Below their cluster version, older programs may still run, and would refuse a batch that holds a
// clock report or a step of a renewal. No correct server makes one then.
inline bool forwards_too_early(const verify::Inbound& message, Rules rules) {
  const auto* in = std::get_if<verify::ForwardedUpdates>(&message);
  return in != nullptr && std::ranges::any_of(in->updates, [rules](const auto& update) {
           return (update.reports_clock && !rules.has(Feature::kAgreedTime)) ||
                  (update.renews && !rules.has(Feature::kRenewalInGlobalOrder));
         });
}

// Sends encoded updates in as few messages as the limits allow. `overdue` tells a leader that it
// seems to pass over them.
void send_updates(const std::vector<ServerId>& to, const std::vector<Bytes>& updates,
                  step::Outbox& box, bool overdue = false);

}  // namespace steward::ordering
