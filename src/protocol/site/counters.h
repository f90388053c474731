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
inline constexpr metrics::Counter kNotRenewable{{
    "machine_not_renewable", kMessages, "refresh order: shares of this scheme cannot be renewed",
    "A renewal was requested of a scheme that has none."}};
inline constexpr metrics::Counter kRenewalOtherEpoch{{
    "machine_renewal_other_epoch", kMessages, "refresh order: for another epoch",
    "A command to renew the key shares named another epoch."}};
inline constexpr metrics::Counter kRenewalRunning{{
    "machine_renewal_running", kEvents, "refresh order: under way already",
    "A renewal was due while another was running."}};
inline constexpr metrics::Counter kRenewalPaused{{
    "machine_renewal_paused", kEvents, "refresh: paused for a server without a share",
    "A periodic renewal was skipped for a server that lacks its share."}};
inline constexpr metrics::Counter kRenewalImpossible{{
    "machine_renewal_impossible", kMessages, "refresh: not possible",
    "A renewal message came for a scheme without renewal, or from an unknown server."}};
inline constexpr metrics::Counter kEmptyRenewal{{
    "machine_empty_renewal", kMessages, "refresh: empty",
    "A renewal message had no content that the cluster version knows."}};
inline constexpr metrics::Counter kBadShareRecovery{{
    "machine_bad_share_recovery", kMessages, "recovery: malformed",
    "A message of share recovery could not be read."}};
inline constexpr metrics::Counter kRequestWhileDealing{{
    "machine_request_while_dealing", kMessages, "recovery: request while dealing",
    "A server asked for its share while a renewal was dealing."}};
inline constexpr metrics::Counter kUnawaitedRecovery{{
    "machine_unawaited_recovery", kMessages, "recovery: not awaited",
    "A message of share recovery did not fit any request."}};
inline constexpr metrics::Counter kBadNote{{
    "machine_bad_note", kMessages, "refresh: malformed note",
    "A note of the current share keys could not be read."}};
inline constexpr metrics::Counter kLateNote{{
    "machine_late_note", kMessages, "refresh: late note",
    "A note of the share keys was outdated or repeated."}};
inline constexpr metrics::Counter kBadOffer{{
    "machine_bad_offer", kMessages, "refresh: malformed offer",
    "An offer of encryption keys could not be read."}};
inline constexpr metrics::Counter kLateOffer{{
    "machine_late_offer", kMessages, "refresh: late offer",
    "An offer came outside its phase."}};
inline constexpr metrics::Counter kSecondOffer{{
    "machine_second_offer", kMessages, "refresh: second offer",
    "A server made a second offer in one round."}};
inline constexpr metrics::Counter kLateDeal{{
    "machine_late_deal", kMessages, "refresh: late deal",
    "A deal came outside its phase."}};
inline constexpr metrics::Counter kSecondDeal{{
    "machine_second_deal", kMessages, "refresh: second deal",
    "A server dealt twice in one renewal."}};
inline constexpr metrics::Counter kBadDeal{{
    "machine_bad_deal", kMessages, "refresh: malformed deal",
    "A deal was malformed."}};
inline constexpr metrics::Counter kFalseComplaint{{
    "machine_false_complaint", kMessages, "refresh: false complaint",
    "A complaint was about a correct deal."}};
inline constexpr metrics::Counter kComplaintWithoutDeal{{
    "machine_complaint_without_deal", kMessages, "refresh: complaint about no deal",
    "A complaint named a server that has not dealt."}};
inline constexpr metrics::Counter kComplaintOtherDeal{{
    "machine_complaint_other_deal", kMessages, "refresh: complaint about another deal",
    "A complaint named another deal than the ordered one."}};
inline constexpr metrics::Counter kLateComplaint{{
    "machine_late_complaint", kMessages, "refresh: complaint after all were done",
    "A complaint came after its renewal was confirmed."}};
inline constexpr metrics::Counter kLateSelfComplaint{{
    "machine_late_self_complaint", kMessages, "refresh: late complaint about itself",
    "A dealer complained about its own deal after the checking phase."}};
inline constexpr metrics::Counter kRepeatedComplaint{{
    "machine_repeated_complaint", kMessages, "refresh: repeated complaint",
    "A complaint had already been judged."}};
inline constexpr metrics::Counter kLateDone{{
    "machine_late_done", kMessages, "refresh: late done",
    "A confirmation came outside the checking phase."}};
inline constexpr metrics::Counter kDoneWithOtherKey{{
    "machine_done_with_other_key", kMessages, "refresh: done with another key",
    "A confirmation named other share keys than the deals lead to."}};
inline constexpr metrics::Counter kIdlePhaseTimeout{{
    "machine_idle_phase_timeout", kEvents, "refresh: idle",
    "A phase timer expired while no renewal was running."}};
inline constexpr metrics::Counter kRenewalAbandoned{{
    "machine_renewal_abandoned", kEvents, "refresh: abandoned",
    "A renewal was abandoned."}};
// clang-format on

}  // namespace steward::site::counters
