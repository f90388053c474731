// What the core of the Steward protocol counts. `steward status` shows the keys after "hierarchy.".
#pragma once

#include "common/metrics.h"

namespace steward::hierarchy::counters {

using enum metrics::Unit;

// clang-format off
inline constexpr metrics::Counter kProposalNotOfLeader{{
    "hierarchy_proposal_not_of_leader", kMessages, "proposal: not of the leader site",
    "A Proposal came from a site that does not lead its view."}};
inline constexpr metrics::Counter kProposalBeyondWindow{{
    "hierarchy_proposal_beyond_window", kMessages, "proposal: beyond the window",
    "A Proposal was too far ahead."}};
inline constexpr metrics::Counter kProposalWithoutBatch{{
    "hierarchy_proposal_without_batch", kMessages, "proposal: without its batch",
    "The batch of a Proposal is not here."}};
inline constexpr metrics::Counter kAcceptOfLeader{{
    "hierarchy_accept_of_leader", kMessages, "accept: of the leader site",
    "The leader site sent an Accept."}};
inline constexpr metrics::Counter kAcceptBeyondWindow{{
    "hierarchy_accept_beyond_window", kMessages, "accept: beyond the window",
    "An Accept was too far ahead."}};
inline constexpr metrics::Counter kCannotPropose{{
    "hierarchy_cannot_propose", kEvents, "propose: not now",
    "A batch was offered while this server could not propose."}};
inline constexpr metrics::Counter kPrePrepareOrdered{{
    "hierarchy_pre_prepare_ordered", kMessages, "pre-prepare: ordered",
    "A Pre-Prepare was for a sequence number that is ordered."}};
inline constexpr metrics::Counter kPrePrepareBeyondWindow{{
    "hierarchy_pre_prepare_beyond_window", kMessages, "pre-prepare: beyond the window",
    "A Pre-Prepare was too far ahead."}};
inline constexpr metrics::Counter kPrePrepareNotBound{{
    "hierarchy_pre_prepare_not_bound", kMessages, "pre-prepare: another is bound",
    "A Pre-Prepare differs from the batch that the view binds."}};
inline constexpr metrics::Counter kPrePrepareAbstained{{
    "hierarchy_pre_prepare_abstained", kMessages, "pre-prepare: abstains after a crash",
    "This server may have voted in the slot before it crashed."}};
inline constexpr metrics::Counter kPrePrepareConflict{{
    "hierarchy_pre_prepare_conflict", kMessages, "pre-prepare: voted for another",
    "This server has voted for another batch in the slot."}};
inline constexpr metrics::Counter kPrePrepareOtherView{{
    "hierarchy_pre_prepare_other_view", kMessages, "pre-prepare: not of these views",
    "A Pre-Prepare did not fit the views, their representative or this site's role."}};
inline constexpr metrics::Counter kPrePrepareAggregated{{
    "hierarchy_pre_prepare_aggregated", kMessages, "pre-prepare: aggregated",
    "A Pre-Prepare covered several sequence numbers although the protocol is not optimised."}};
inline constexpr metrics::Counter kPrepareOtherView{{
    "hierarchy_prepare_other_view", kMessages, "prepare: not of these views",
    "A Prepare did not fit the views, their representative or this site's role."}};
inline constexpr metrics::Counter kPrepareOutsideWindow{{
    "hierarchy_prepare_outside_window", kMessages, "prepare: outside the window",
    "A Prepare was for an ordered sequence number, or too far ahead."}};
inline constexpr metrics::Counter kLocalStateUnasked{{
    "hierarchy_local_state_unasked", kMessages, "local state: not asked for",
    "A local state came that this server had not asked for."}};
inline constexpr metrics::Counter kLocalStateMalformed{{
    "hierarchy_local_state_malformed", kMessages, "local state: malformed",
    "The evidence in a local state could not be read."}};
inline constexpr metrics::Counter kLocalRequestOtherView{{
    "hierarchy_local_request_other_view", kMessages, "request of local state: not of these views",
    "A request for the local state did not fit the views or their representative."}};
inline constexpr metrics::Counter kNewViewOtherView{{
    "hierarchy_new_view_other_view", kMessages, "new local view: not of these views",
    "A new local view did not fit the views or their representative."}};
inline constexpr metrics::Counter kNewViewMixedStates{{
    "hierarchy_new_view_mixed_states", kMessages, "new local view: states of other views",
    "A new local view holds states of other views."}};
inline constexpr metrics::Counter kNewViewNoQuorum{{
    "hierarchy_new_view_no_quorum", kMessages, "new local view: no quorum",
    "A new local view holds too few states or constraints."}};
inline constexpr metrics::Counter kNewViewLowBase{{
    "hierarchy_new_view_low_base", kMessages, "new local view: its base is too low",
    "A new local view begins at too low a sequence number."}};
inline constexpr metrics::Counter kExcessBytesAsked{{
    "hierarchy_excess_bytes_asked", kEvents, "given much already",
    "A batch was not sent, because the peer has had its share of bytes."}};
inline constexpr metrics::Counter kBatchAlreadyGiven{{
    "hierarchy_batch_already_given", kEvents, "given already",
    "A batch was not sent again to another site."}};
inline constexpr metrics::Counter kLocalMessageFromOutside{{
    "hierarchy_local_message_from_outside", kMessages, "a site's inner message from outside",
    "A message for use within a site came from another site."}};
inline constexpr metrics::Counter kExcessEarlyMessages{{
    "hierarchy_excess_early_messages", kMessages, "too many messages for views to come",
    "The sender has too many messages waiting for later views."}};
inline constexpr metrics::Counter kUnknownSiteMessage{{
    "hierarchy_unknown_site_message", kMessages, "an unknown word",
    "A site message had an unknown type."}};
inline constexpr metrics::Counter kAruRequestOtherView{{
    "hierarchy_aru_request_other_view", kMessages, "aru request: not of these views",
    "A request to sign an aru did not fit the views or their representative."}};
inline constexpr metrics::Counter kAruRequestTooLow{{
    "hierarchy_aru_request_too_low", kMessages, "aru request: too low",
    "A request to sign an aru is more than a window behind this server."}};
inline constexpr metrics::Counter kAruNotOfLeader{{
    "hierarchy_aru_not_of_leader", kMessages, "aru message: not of the leader site",
    "An aru came from a site that does not lead its view."}};
inline constexpr metrics::Counter kAruOldView{{
    "hierarchy_aru_old_view", kMessages, "aru message: old view",
    "An aru was for an earlier global view."}};
inline constexpr metrics::Counter kGlobalRequestOtherView{{
    "hierarchy_global_request_other_view", kMessages, "request of global state: not of these views",
    "A request for the global state did not fit the views or their representative."}};
inline constexpr metrics::Counter kGlobalRequestWrongAru{{
    "hierarchy_global_request_wrong_aru", kMessages, "request of global state: no such aru",
    "A request for the global state does not match the leader site's aru."}};
inline constexpr metrics::Counter kGlobalStateUnasked{{
    "hierarchy_global_state_unasked", kMessages, "global state: not asked for",
    "A global state came that this server had not asked for."}};
inline constexpr metrics::Counter kGlobalStateMalformed{{
    "hierarchy_global_state_malformed", kMessages, "global state: malformed",
    "The evidence in a global state could not be read."}};
inline constexpr metrics::Counter kGlobalStatesOtherView{{
    "hierarchy_global_states_other_view", kMessages, "global states: not of these views",
    "A collection of global states did not fit the views or their representative."}};
inline constexpr metrics::Counter kGlobalStatesMixed{{
    "hierarchy_global_states_mixed", kMessages, "global states: of other views",
    "A collection of global states holds states of other views."}};
inline constexpr metrics::Counter kGlobalStatesNoQuorum{{
    "hierarchy_global_states_no_quorum", kMessages, "global states: no quorum",
    "A collection of global states is smaller than a quorum."}};
inline constexpr metrics::Counter kConstraintOldView{{
    "hierarchy_constraint_old_view", kMessages, "global constraint: old view",
    "A global constraint was for an earlier view."}};
inline constexpr metrics::Counter kConstraintMalformed{{
    "hierarchy_constraint_malformed", kMessages, "global constraint: malformed",
    "The evidence in a global constraint could not be read."}};
inline constexpr metrics::Counter kExcessStanding{{
    "hierarchy_excess_standing", kMessages, "standing: too often",
    "The sender exceeded its rate of status messages."}};
inline constexpr metrics::Counter kOrderedBeyondWindow{{
    "hierarchy_ordered_beyond_window", kMessages, "ordered: beyond the window",
    "A proof of ordering was too far ahead."}};
inline constexpr metrics::Counter kFetchMalformed{{
    "hierarchy_fetch_malformed", kMessages, "fetch: malformed",
    "A request for a batch was malformed."}};
inline constexpr metrics::Counter kFetchWrongServer{{
    "hierarchy_fetch_wrong_server", kMessages, "fetch: of another index",
    "A server of another site asked the wrong server here for a batch."}};
inline constexpr metrics::Counter kPayloadUnasked{{
    "hierarchy_payload_unasked", kMessages, "payload: not asked for",
    "A batch came that this server had not asked for."}};
inline constexpr metrics::Counter kOldSnapshot{{
    "hierarchy_old_snapshot", kEvents, "snapshot: old",
    "An installed snapshot was not ahead of the ordered batches."}};
// clang-format on

}  // namespace steward::hierarchy::counters
