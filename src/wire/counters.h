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
inline constexpr metrics::Counter kOrderedBytes{{
    "ordering_ordered", kBytes, "bytes.ordered",
    "The batches that this server has seen ordered."}};
inline constexpr metrics::Gauge kOrderedPerSecond{{
    "ordering_ordered_each_second", kBytes, "window.ordered_bytes_per_s",
    "The batches that were ordered in a second, on average over the last ten."}};
inline constexpr metrics::Gauge kWindowHolds{{
    "ordering_window_holds", kBoolean, "window.holds",
    "Whether this server leads, and holds updates back because its window is full."}};
inline constexpr metrics::Gauge kWindowHeld{{
    "ordering_window_held", kPercent, "window.held_percent",
    "The share of the last ten seconds in which this server's window held updates back."}};
inline constexpr metrics::Gauge kWindowOutgrown{{
    "ordering_window_outgrown", kBoolean, "window.outgrown",
    "Whether more is ordered than the window is made for, while no link has a queue."}};
// clang-format on

}  // namespace steward::wire::counters
