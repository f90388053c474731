// What a gateway exports with --http. It has no status, so these metrics have no key there.
#pragma once

#include "common/metrics.h"

namespace steward::gateway::counters {

using enum metrics::Unit;

// clang-format off
inline constexpr metrics::Gauge kClients{{
    "gateway_clients", kObjects, "",
    "The open connections of Redis clients."}};
inline constexpr metrics::Gauge kBlockedClients{{
    "gateway_blocked_clients", kObjects, "",
    "The connections that wait in a blocking pop."}};
inline constexpr metrics::Gauge kUnansweredPops{{
    "gateway_unanswered_pops", kObjects, "",
    "The ordered blocking pops, and the transactions just after one, that have no result yet."}};
inline constexpr metrics::Gauge kElementsToReturn{{
    "gateway_elements_to_return", kObjects, "",
    "The elements that were popped for clients that no longer wait, and are not back yet."}};
inline constexpr metrics::Counter kReturnedElements{{
    "gateway_returned_elements", kEvents, "",
    "An element was put back, because the client of its blocking pop no longer waited."}};
inline constexpr metrics::Counter kLostElements{{
    "gateway_lost_elements", kEvents, "",
    "An element of a blocking pop may be lost, for the reason in the gateway's log. A pop whose "
    "result is unknown counts with all the elements that it asked for."}};
inline constexpr metrics::Gauge kMaxClients{{
    "gateway_max_clients", kObjects, "",
    "The most connections that the gateway accepts."}};
inline constexpr metrics::Counter kConnections{{
    "gateway_connections", kEvents, "",
    "A Redis client has connected."}};
inline constexpr metrics::Counter kCommands{{
    "gateway_commands", kEvents, "",
    "A Redis command was processed."}};
inline constexpr metrics::Counter kRefusals{{
    "gateway_refusals", kEvents, "",
    "A client was refused or disconnected."}};
inline constexpr metrics::Counter kDenials{{
    "gateway_denials", kEvents, "",
    "An access rule has refused a command of a Redis client."}};
inline constexpr metrics::Gauge kSubscriptions{{
    "gateway_subscriptions", kObjects, "",
    "The subscriptions of all connections to channels and patterns."}};
inline constexpr metrics::Gauge kUnconfirmed{{
    "gateway_subscriptions_unconfirmed", kMicroseconds, "",
    "How long ago the cluster last confirmed the subscriptions, which it should do every 5 s."}};
inline constexpr metrics::Counter kDeliveries{{
    "gateway_messages", kEvents, "",
    "A message has arrived for one subscriber."}};
inline constexpr metrics::Gauge kQueuedMessages{{
    "gateway_queued_messages", kBytes, "",
    "The memory of the messages that wait for their subscribers."}};
inline constexpr metrics::Gauge kRequestsInFlight{{
    "gateway_requests_in_flight", kObjects, "",
    "The requests of clients that have been sent to the cluster and are not answered yet."}};
inline constexpr metrics::Gauge kRequestsWaiting{{
    "gateway_requests_waiting", kObjects, "",
    "The requests of clients that are queued in the gateway."}};
inline constexpr metrics::Gauge kBuffered{{
    "gateway_buffered", kBytes, "",
    "The shared buffer memory in use."}};
inline constexpr metrics::Gauge kCertificateExpiry{{
    "gateway_certificate_expiry_time", kSeconds, "",
    "When the TLS certificate in use expires, in Unix time. It is absent without TLS."}};
// clang-format on

}  // namespace steward::gateway::counters
