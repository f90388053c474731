// How much longer a timer of the composable architecture runs while large messages are in flight
// (docs/protocols/clients.md#large-messages) or links are slow
// (docs/protocols/clients.md#slow-servers).
#pragma once

#include "server/ordering/composed/site_sender.h"
#include "server/ordering/composed/timeout_votes.h"
#include "server/ordering/transit.h"

namespace steward::ordering {

Duration extension_of(step::TimerName timer, const ClusterConfig& config, const Transit& transit,
                      const SiteSender& sender, const TimeoutVotes& votes);

// Whether this timer of a link starts again, because the link drains a long queue fast enough.
bool starts_again(step::TimerName timer, SiteSender& sender, const TimeoutVotes& votes);

// Whether this server must not vote for the expiry of this timer yet.
bool waits_for_links(site::LmTimerId timer, SiteSender& sender);

}  // namespace steward::ordering
