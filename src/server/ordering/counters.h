// What the ordering of a server counts. `steward status` shows the counters' keys after "server.".
#pragma once

#include "common/metrics.h"

namespace steward::ordering::counters {

using enum metrics::Unit;

// clang-format off
inline constexpr metrics::Counter kStaleStatement{{
    "ordering_stale_statement", kMessages, "statement: not for this run of this server",
    "An operator's statement about a peer or a copy was for another incarnation or server."}};
inline constexpr metrics::Counter kOtherComposition{{
    "ordering_other_composition", kMessages, "a message of another composition",
    "A message belongs to a protocol that this cluster does not run."}};
inline constexpr metrics::Counter kFromConvicted{{
    "ordering_from_convicted", kMessages, "a message of a convicted server",
    "A message was dropped, because this server holds evidence against its sender."}};
inline constexpr metrics::Counter kUpdateExecuted{{
    "ordering_update_executed", kUpdates, "update: executed before",
    "An update had already been executed, or its session had expired."}};
inline constexpr metrics::Counter kUpdateBeingOrdered{{
    "ordering_update_being_ordered", kUpdates, "update: being ordered",
    "An update was already being ordered."}};
inline constexpr metrics::Counter kClientWindowFull{{
    "ordering_client_window_full", kUpdates, "update: too much of its client under way",
    "The client of an update had too many bytes in flight."}};
inline constexpr metrics::Counter kUpdateNotQueued{{
    "ordering_update_not_queued", kUpdates, "update: waiting already, or queue full",
    "An update was already queued, or its queue was full."}};
inline constexpr metrics::Counter kTooManyWaiting{{
    "ordering_too_many_waiting", kUpdates, "update: too many waiting",
    "An update found no room among the pending ones."}};
inline constexpr metrics::Counter kTooManyOverdue{{
    "ordering_too_many_overdue", kMessages, "forward: too many are overdue",
    "A message, or under the Steward protocol an update, exceeded the overdue limit."}};
inline constexpr metrics::Counter kNotLeaderSite{{
    "ordering_not_leader_site", kMessages, "forward: not the leader site",
    "Another site forwarded updates here, although this site does not lead."}};
inline constexpr metrics::Counter kForwardInFlight{{
    "ordering_forward_in_flight", kUpdates, "forward: may be under way",
    "An update was not forwarded again, because the first copy may be in flight."}};
inline constexpr metrics::Counter kTooManyForwarded{{
    "ordering_too_many_forwarded", kUpdates, "forward: too many of one client",
    "The client of an update had too many bytes forwarded and not executed."}};
inline constexpr metrics::Counter kLateUpdate{{
    "ordering_late_update", kUpdates, "forward: the leader site is late",
    "The leader site had not executed a forwarded update in time."}};
inline constexpr metrics::Counter kReadRefused{{
    "ordering_read_refused", kMessages, "read: the site may have forgotten",
    "A read was dropped, because the site may have lost state."}};
inline constexpr metrics::Counter kUselessRenewal{{
    "ordering_useless_renewal", kMessages, "refresh: of no use now",
    "A renewal message did not fit the state of the renewal."}};
inline constexpr metrics::Counter kExcessRenewals{{
    "ordering_excess_renewals", kMessages, "refresh: too many of no use",
    "A renewal message was dropped unchecked after too many useless ones."}};
inline constexpr metrics::Counter kNotRenewable{{
    "ordering_not_renewable", kMessages, "refresh order: shares of this scheme cannot be renewed",
    "A renewal was requested of a scheme that has none."}};
inline constexpr metrics::Counter kNoRenewal{{
    "ordering_no_renewal", kMessages, "refresh order: not in this composition",
    "A renewal was requested under the Steward protocol below cluster version 8."}};
inline constexpr metrics::Counter kOldIncarnationVote{{
    "ordering_old_incarnation_vote", kMessages, "local protocol: of an earlier life",
    "A vote came from an earlier incarnation of its sender."}};
inline constexpr metrics::Counter kOldIncarnationPromise{{
    "ordering_old_incarnation_promise", kMessages, "promise of an earlier life",
    "A promise of the Steward protocol came from an earlier incarnation of its sender."}};
inline constexpr metrics::Counter kStateLost{{
    "ordering_state_lost", kEvents, "readmission: this server has forgotten what it promised",
    "This server found that it has lost state."}};
inline constexpr metrics::Counter kCopyInFlight{{
    "ordering_copy_in_flight", kMessages, "bulk: under way already",
    "A large message was not repeated, because the first copy may be in flight."}};
inline constexpr metrics::Counter kDetour{{
    "ordering_detour", kEvents, "detour: taken",
    "This server sent a copy of a message through a third site."}};
inline constexpr metrics::Counter kDetourFull{{
    "ordering_detour_full", kMessages, "detour: full",
    "A message took no detour, because the detours had used their share of a link."}};
inline constexpr metrics::Counter kUnknownTimer{{
    "ordering_unknown_timer", kMessages, "timer proof: no such timer",
    "A server voted for the expiry of a timer that does not exist."}};
inline constexpr metrics::Counter kSiteNotStarted{{
    "ordering_site_not_started", kMessages, "site data: before this site has started",
    "Site data came before the site restart handshake had begun."}};
inline constexpr metrics::Counter kRepeatedSiteData{{
    "ordering_repeated_site_data", kMessages, "site data: repeated",
    "Site data had already been executed."}};
inline constexpr metrics::Counter kLeaderCensors{{
    "ordering_leader_censors", kEvents, "leader: passes over a client or a link",
    "This server suspected its leader of censoring a client or a link."}};
inline constexpr metrics::Counter kRepresentativeCensors{{
    "ordering_representative_censors", kEvents, "representative: passes over a client",
    "This server suspected its representative of censoring a client."}};
inline constexpr metrics::Gauge kLog{{
    "ordering_log", kBytes, "bytes.log",
    "The batches that were ordered since the last checkpoint."}};
inline constexpr metrics::Gauge kInFlight{{
    "ordering_in_flight", kBytes, "bytes.under_way",
    "The proposed updates that occupy the window which all clients share."}};
// clang-format on

}  // namespace steward::ordering::counters
