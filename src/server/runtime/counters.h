// What the process around a server measures. `steward status` shows rejected frames by reason, as
// "rejected.KEY: REASON", and round trips by site, as "KEY.SITE".
#pragma once

#include "common/metrics.h"

namespace steward::runtime::counters {

using enum metrics::Unit;

// clang-format off
inline constexpr metrics::Gauge kFromServers{{
    "runtime_from_servers", kBytes, "bytes.from_servers",
    "The frames of other servers that wait to be handled."}};
inline constexpr metrics::Gauge kFromClients{{
    "runtime_from_clients", kBytes, "bytes.from_clients",
    "The frames and forwarded updates of clients that wait to be handled."}};
inline constexpr metrics::Gauge kClientBuffers{{
    "runtime_client_buffers", kBytes, "bytes.clients_connections",
    "The buffers of the clients' connections."}};
inline constexpr metrics::Counter kThrottles{{
    "runtime_throttles", kEvents, "clients.rests",
    "A period of throttling heavy clients has begun."}};
inline constexpr metrics::Gauge kClients{{
    "runtime_clients", kObjects, "net.clients",
    "The open connections of clients."}};
inline constexpr metrics::Counter kRefusedConnections{{
    "runtime_refused_connections", kEvents, "net.refused_connections",
    "A connection was refused, or that of a client was cut off."}};
inline constexpr metrics::Counter kDroppedFrames{{
    "runtime_dropped_frames", kMessages, "net.dropped_frames",
    "A frame for another server was dropped before it was sent."}};
inline constexpr metrics::Counter kCompressionExamined{{
    "runtime_compression_examined", kBytes, "net.compression_examined_bytes",
    "The frames for servers that take compressed ones, at their original size."}};
inline constexpr metrics::Counter kCompressionSaved{{
    "runtime_compression_saved", kBytes, "net.compression_saved_bytes",
    "The bytes that compression has kept off the links between sites."}};
inline constexpr metrics::Counter kCompressionRejected{{
    "runtime_compression_rejected", kMessages, "net.compression_rejected_frames",
    "A compressed frame of another server was malformed or beyond a limit."}};
inline constexpr metrics::Gauge kRoundTrip{{
    "runtime_round_trip", kMicroseconds, "net.round_trip_us",
    "The median round trip of heartbeats to the servers of one site, without emulated delay."}};
inline constexpr metrics::Counter kTwinsFound{{
    "runtime_twins_found", kEvents, "net.servers_found_twice",
    "Two processes were found to run as the same peer."}};
inline constexpr metrics::Counter kTwinNotices{{
    "runtime_twin_notices", kEvents, "net.told_to_run_twice",
    "A peer reported that this server runs twice."}};
inline constexpr metrics::Gauge kNotVotingMs{{
    "runtime_not_voting", kMilliseconds, "recovery.not_voting_ms",
    "For how long this server or its site has not voted, for one reason and without fetching."}};
inline constexpr metrics::Gauge kCatchUpStalledMs{{
    "runtime_catch_up_stalled", kMilliseconds, "catch_up.stalled_ms",
    "For how long the fetch of the site's state has not advanced, or its backlog has not shrunk."}};
inline constexpr metrics::Gauge kBacklogLeftMs{{
    "runtime_backlog_left", kMilliseconds, "catch_up.backlog_left_ms",
    "The time until the backlog is executed, if it shrinks as it has so far. It is 0 if unknown."}};
inline constexpr metrics::Counter kRejectedServerFrame{{
    "runtime_rejected_server_frame", kMessages, "server frame",
    "A frame of another server was rejected."}};
inline constexpr metrics::Counter kRejectedForwardedFrame{{
    "runtime_rejected_forwarded_frame", kMessages, "forwarded frame",
    "A frame with forwarded updates found no room in admission control."}};
inline constexpr metrics::Counter kRejectedClientFrame{{
    "runtime_rejected_client_frame", kMessages, "client frame",
    "A frame of a client was rejected."}};
inline constexpr metrics::Counter kRejectedOwnFrame{{
    "runtime_rejected_own_frame", kMessages, "own frame",
    "A frame of this server failed its own validation."}};
inline constexpr metrics::Histogram kClientUpdate{{
    "runtime_client_update", kMicroseconds, "client_update",
    "The time from the arrival of a client's update at this server until its execution."}};
inline constexpr metrics::Histogram kLocalOrdering{{
    "runtime_local_ordering", kMicroseconds, "local_ordering",
    "The time from this server's proposal until its site has ordered the batch."}};
inline constexpr metrics::Histogram kSigning{{
    "runtime_signing", kMicroseconds, "signing",
    "The time from the start of a site's signature until this server has combined it."}};
inline constexpr metrics::Histogram kDiskWrite{{
    "runtime_disk_write", kMicroseconds, "disk_write",
    "The time until a synced write is durable."}};
// clang-format on

}  // namespace steward::runtime::counters
