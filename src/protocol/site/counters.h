// What a logical machine counts. `steward status` shows the keys after "machine.".
#pragma once

#include "common/metrics.h"

namespace steward::site::counters {

using enum metrics::Unit;

// clang-format off
inline constexpr metrics::Counter kBadEvent{{
    "machine_bad_event", kEvents, "event: malformed",
    "An ordered event could not be read."}};
inline constexpr metrics::Counter kBadUpdate{{
    "machine_bad_update", kUpdates, "update: malformed",
    "An ordered update could not be read."}};
inline constexpr metrics::Counter kUpdateExecuted{{
    "machine_update_executed", kUpdates, "update: executed before",
    "An ordered update had already been executed, or its session had expired."}};
inline constexpr metrics::Counter kTooManyPending{{
    "machine_too_many_pending", kUpdates, "update: too many pending",
    "An update found no room among the pending ones."}};
inline constexpr metrics::Counter kUpdateKnown{{
    "machine_update_known", kUpdates, "update: already known",
    "An ordered update was already pending."}};
inline constexpr metrics::Counter kUnknownSite{{
    "machine_unknown_site", kMessages, "site data: unknown site",
    "Site data came from a site to which there is no link."}};
inline constexpr metrics::Counter kOtherDestination{{
    "machine_other_destination", kMessages, "site data: for another site",
    "A link message was addressed to another site."}};
inline constexpr metrics::Counter kLinkDuplicate{{
    "machine_link_duplicate", kMessages, "site data: duplicate",
    "A link message had already been received."}};
inline constexpr metrics::Counter kLinkClosed{{
    "machine_link_closed", kMessages, "site data: before this site was answered",
    "A link message came while this site was asking whether it has lost state."}};
inline constexpr metrics::Counter kLinkGap{{
    "machine_link_gap", kMessages, "site data: gap",
    "A link message came before its predecessor."}};
inline constexpr metrics::Counter kLinkSkipped{{
    "machine_link_skipped", kEvents, "site data: skipped by the sender",
    "Another site has dropped messages that were queued for this one."}};
inline constexpr metrics::Counter kBadWideMessage{{
    "machine_bad_wide_message", kMessages, "wide message: malformed",
    "A wide-area message could not be read."}};
inline constexpr metrics::Counter kBadWideBatch{{
    "machine_bad_wide_batch", kMessages, "wide message: bad batch",
    "The batch of a wide-area message could not be read."}};
inline constexpr metrics::Counter kBadWideEvidence{{
    "machine_bad_wide_evidence", kMessages, "wide evidence: malformed",
    "A forwarded wide-area message could not be read."}};
inline constexpr metrics::Counter kLargeCertificate{{
    "machine_large_certificate", kMessages, "wide certificate: too large to show again",
    "A message was too large to be kept for a certificate."}};
inline constexpr metrics::Counter kBadAck{{
    "machine_bad_ack", kMessages, "acknowledgement: malformed",
    "An acknowledgement could not be read."}};
inline constexpr metrics::Counter kOldAck{{
    "machine_old_ack", kMessages, "acknowledgement: old",
    "An acknowledgement was not newer than the last one."}};
inline constexpr metrics::Counter kImpossibleAck{{
    "machine_impossible_ack", kMessages, "acknowledgement: impossible numbers",
    "An acknowledgement held numbers that no correct site sends."}};
inline constexpr metrics::Counter kTimerNotArmed{{
    "machine_timer_not_armed", kEvents, "timeout: not armed",
    "A timeout was ordered after its timer had been stopped."}};
inline constexpr metrics::Counter kFewForLink{{
    "machine_few_for_link", kEvents, "timeout: too few for a link",
    "Too few servers voted to replace a forwarder."}};
inline constexpr metrics::Counter kFewForState{{
    "machine_few_for_state", kEvents, "timeout: too few for a state",
    "Too few servers voted on a state from other sites."}};
inline constexpr metrics::Counter kLinkRenumbered{{
    "machine_link_renumbered", kEvents, "link: numbered anew",
    "A link dropped its queue and began a new numbering."}};
inline constexpr metrics::Counter kLinkPruned{{
    "machine_link_pruned", kEvents, "link: pruned",
    "A link dropped its queued messages."}};
inline constexpr metrics::Counter kSiteStateLost{{
    "machine_site_state_lost", kEvents, "readmission: this site has forgotten what it promised",
    "This site found that it has lost state."}};
inline constexpr metrics::Counter kBadSiteRecovery{{
    "machine_bad_site_recovery", kMessages, "readmission: malformed, or too early",
    "A message of site recovery was malformed or came too early."}};
inline constexpr metrics::Counter kSilentSitesGone{{
    "machine_silent_sites_gone", kEvents, "readmission: silent sites are taken for gone",
    "This site stopped waiting for silent sites."}};
inline constexpr metrics::Counter kSiteRecovered{{
    "machine_site_recovered", kEvents, "readmission: this site votes again",
    "This site has recovered and votes again."}};
inline constexpr metrics::Counter kStateWanted{{
    "machine_state_wanted", kEvents, "wide state: behind what others keep",
    "This site began to fetch the state of other sites."}};
inline constexpr metrics::Counter kStateGone{{
    "machine_state_gone", kEvents, "wide state: nobody gives it",
    "No source had the state that this site wanted."}};
inline constexpr metrics::Counter kStateInstalled{{
    "machine_state_installed", kEvents, "wide state: installed",
    "This site installed the state of other sites."}};
inline constexpr metrics::Counter kBacklogGap{{
    "machine_backlog_gap", kEvents, "backlog: nobody gives the next batch",
    "This site missed batches while it fetched a state, and turned to a newer state."}};
inline constexpr metrics::Counter kBacklogFlood{{
    "machine_backlog_flood", kMessages, "backlog: too much from one site",
    "A site sent far more than was committed while this site fetched a state."}};
inline constexpr metrics::Counter kBacklogFull{{
    "machine_backlog_full", kEvents, "backlog: full",
    "The trusted nodes dropped their backlog, because it had reached its limit."}};
inline constexpr metrics::Counter kBacklogUnconfirmed{{
    "machine_backlog_unconfirmed", kEvents, "backlog: the executors do not follow",
    "The trusted nodes dropped their backlog, because their executors confirmed no checkpoint."}};
inline constexpr metrics::Counter kLeaderSiteCensors{{
    "machine_leader_site_censors", kEvents, "leader site: passes over an update",
    "This site suspected the leader site of censoring an update."}};
inline constexpr metrics::Counter kUnprovable{{
    "machine_unprovable", kMessages, "wide certificate: not provable to others",
    "A certificate was not sent, because other sites could not verify it."}};
inline constexpr metrics::Counter kExcessAnswers{{
    "machine_excess_answers", kMessages, "wide answer: too many",
    "An answer to one site exceeded the limit for a batch."}};
inline constexpr metrics::Counter kLargeWideMessage{{
    "machine_large_wide_message", kMessages, "wide message: too large",
    "A wide-area message was too large to send."}};
inline constexpr metrics::Counter kBadRenewal{{
    "machine_bad_renewal", kMessages, "refresh: malformed",
    "A renewal message could not be read."}};
inline constexpr metrics::Counter kBadRenewalCommand{{
    "machine_bad_renewal_command", kMessages, "refresh order: malformed",
    "A command to renew the key shares could not be read."}};
// clang-format on

}  // namespace steward::site::counters
