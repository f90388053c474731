// These counters belong to key renewal and share recovery. The logical machine keeps their values,
// so `steward status` shows the keys after "machine.".
#pragma once

#include "common/metrics.h"

namespace steward::site::counters {

using enum metrics::Unit;

// clang-format off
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
