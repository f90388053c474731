// A gateway exports these metrics of its ClusterBackend with --http. They have no key in a status.
#pragma once

#include "common/metrics.h"

namespace steward::connect::counters {

using enum metrics::Unit;

// clang-format off
inline constexpr metrics::Histogram kRequestDuration{{
    "gateway_request_duration", kMicroseconds, "",
    "The time from sending a request to the cluster until its answer is accepted."}};
inline constexpr metrics::Counter kFailedRequests{{
    "gateway_failed_requests", kEvents, "",
    "A request to the cluster has ended without an accepted answer."}};
inline constexpr metrics::Gauge kServerUp{{
    "gateway_server_up", kBoolean, "",
    "Whether the gateway is connected to the server."}};
inline constexpr metrics::Gauge kServerSlow{{
    "gateway_server_slow", kBoolean, "",
    "Whether the gateway avoids the server, because updates through it were slow."}};
inline constexpr metrics::Counter kWrongAnswers{{
    "gateway_wrong_answers", kMessages, "",
    "An answer of the server differed from the accepted one."}};
inline constexpr metrics::Counter kMalformedFrames{{
    "gateway_malformed_frames", kMessages, "",
    "A message from a server could not be parsed."}};
inline constexpr metrics::Gauge kSessions{{
    "gateway_sessions", kObjects, "",
    "The gateway's sessions with the cluster."}};
inline constexpr metrics::Gauge kUnconfirmed{{
    "gateway_unconfirmed", kSeconds, "",
    "For so long the gateway has had no sign that its servers can order updates."}};
inline constexpr metrics::Gauge kAway{{
    "gateway_away", kBoolean, "",
    "Whether the gateway uses another site than its own."}};
inline constexpr metrics::Counter kRefusedWrites{{
    "gateway_refused_writes", kUpdates, "",
    "The servers have refused a write outside its window, or without room for its result."}};
inline constexpr metrics::Gauge kWidenedMargin{{
    "gateway_widened_margin", kMilliseconds, "",
    "The margin that a queue or lasting refusals have given the windows of writes, or 0."}};
// clang-format on

}  // namespace steward::connect::counters
