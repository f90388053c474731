// The figures in a status that other programs read, and that both sides therefore have to know.
#pragma once

#include "common/metrics.h"

namespace steward::wire::counters {

using enum metrics::Unit;

// clang-format off
inline constexpr metrics::Counter kUpdatesAsked{{
    "server_updates_asked", kUpdates, "clients.updates_asked",
    "A waiting client sent an update to this server, or repeated one."}};
inline constexpr metrics::Counter kWaitsEnded{{
    "server_waits_ended", kUpdates, "clients.waits_ended",
    "This server answered an update for which a client waited."}};
inline constexpr metrics::Gauge kClientsWaiting{{
    "server_clients_waiting", kObjects, "clients.waiting",
    "The waiting client keys that have asked since this server's last answer."}};
inline constexpr metrics::Gauge kUnansweredMs{{
    "server_unanswered", kMilliseconds, "clients.unanswered_ms",
    "For how long clients have waited while none got an answer."}};
inline constexpr metrics::Gauge kTransferStalledMs{{
    "server_transfer_stalled", kMilliseconds, "transfer.stalled_ms",
    "For how long a state transfer has made no progress."}};
inline constexpr metrics::Counter kScrubPasses{{
    "server_scrub_passes", kEvents, "scrub.passes",
    "A scrub has finished."}};
inline constexpr metrics::Gauge kScrubPercent{{
    "server_scrub_percent", kPercent, "scrub.percent",
    "The progress of the running scrub. It is 100 between two scrubs."}};
inline constexpr metrics::Gauge kScrubAge{{
    "server_scrub_age", kSeconds, "scrub.age_s",
    "The time since the last scrub finished, or 0 before the first has."}};
inline constexpr metrics::Gauge kDamagedRanges{{
    "server_damaged_ranges", kObjects, "repair.damaged_ranges",
    "The ranges of records that are known to be damaged."}};
inline constexpr metrics::Counter kRepaired{{
    "server_repaired", kBytes, "repair.bytes",
    "The data that was fetched for damaged ranges."}};
inline constexpr metrics::Gauge kRepairWithoutSource{{
    "server_repair_without_source", kBoolean, "repair.without_source",
    "Whether no other server has supplied what is missing."}};
// clang-format on

}  // namespace steward::wire::counters
