// What an agreement core counts. `steward status` shows the keys after "local." for the protocol
// within a site, and after "wide." for the one between sites.
#pragma once

#include "common/metrics.h"

namespace steward::agreement::counters {

using enum metrics::Unit;

// clang-format off
inline constexpr metrics::Counter kNotAPeer{{
    "agreement_not_a_peer", kMessages, "not a peer",
    "The sender is not a member of the group."}};
inline constexpr metrics::Counter kBeyondWindow{{
    "agreement_beyond_window", kMessages, "beyond the window",
    "The sequence number is too far ahead."}};
inline constexpr metrics::Counter kStale{{
    "agreement_stale", kMessages, "stale",
    "The slot or view is already decided or past, or a batch is not wanted."}};
inline constexpr metrics::Counter kOtherView{{
    "agreement_other_view", kMessages, "other view",
    "A vote was for another view than the installed one."}};
inline constexpr metrics::Counter kContradiction{{
    "agreement_contradiction", kMessages, "contradicts itself",
    "The sender has sent something else for the same slot or view."}};
inline constexpr metrics::Counter kNotLeader{{
    "agreement_not_leader", kMessages, "not the leader",
    "A proposal or new view came from a peer that does not lead."}};
inline constexpr metrics::Counter kMalformed{{
    "agreement_malformed", kMessages, "malformed",
    "A field is missing or impossible, or a batch does not match its digest."}};
inline constexpr metrics::Counter kAbstaining{{
    "agreement_abstaining", kMessages, "no vote: may have voted before a crash",
    "A proposal got no vote, because this server may have voted in its place before a crash."}};
inline constexpr metrics::Counter kNotVoting{{
    "agreement_not_voting", kMessages, "no vote: not readmitted",
    "A proposal got no vote, because this peer may not vote yet."}};
inline constexpr metrics::Counter kNotBound{{
    "agreement_not_bound", kMessages, "not what the new view binds",
    "A proposal differs from the batch that its view binds."}};
inline constexpr metrics::Counter kForeignProposal{{
    "agreement_foreign_proposal", kMessages, "not proposed here",
    "A proposal in this peer's name is not in its log."}};
inline constexpr metrics::Counter kLeaderVote{{
    "agreement_leader_vote", kMessages, "the leader's vote is its proposal",
    "The leader sent a Prepare or Accept besides its proposal."}};
inline constexpr metrics::Counter kEarlyCheckpoint{{
    "agreement_early_checkpoint", kEvents, "own checkpoint beyond the window",
    "This peer took a checkpoint beyond its window."}};
inline constexpr metrics::Counter kStateDiffers{{
    "agreement_state_differs", kEvents, "own state differs",
    "A certified checkpoint has another digest than this peer's."}};
inline constexpr metrics::Counter kExcessStatus{{
    "agreement_excess_status", kMessages, "too many statuses",
    "The sender exceeded its rate of Status messages."}};
inline constexpr metrics::Counter kTwoCertificates{{
    "agreement_two_certificates", kMessages, "two certificates",
    "A certificate contradicts the one that this peer holds."}};
inline constexpr metrics::Counter kUnexpected{{
    "agreement_unexpected", kMessages, "unexpected message",
    "The message type does not belong to this protocol."}};
inline constexpr metrics::Counter kFixedView{{
    "agreement_fixed_view", kMessages, "views do not change here",
    "A view change message reached a group with a fixed leader."}};
inline constexpr metrics::Counter kViewGivenUp{{
    "agreement_view_given_up", kEvents, "view given up",
    "This peer has left a view."}};
inline constexpr metrics::Counter kForgotten{{
    "agreement_forgotten", kMessages, "forgotten by its sender",
    "A view change dates from before its sender lost its state."}};
inline constexpr metrics::Counter kForeignViewChange{{
    "agreement_foreign_view_change", kMessages, "not sent here",
    "A view change or new view in this peer's name is not in its log."}};
inline constexpr metrics::Counter kMissingBatch{{
    "agreement_missing_batch", kMessages, "batch not here",
    "A peer asked for a batch that this peer does not hold."}};
inline constexpr metrics::Counter kExcessBatchRequest{{
    "agreement_excess_batch_request", kMessages, "too many batches asked for",
    "A peer has had its share of the bytes of batches in this period."}};
// clang-format on

}  // namespace steward::agreement::counters
