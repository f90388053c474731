// Every bound on what a peer or client can make us hold or do, in one place.
#pragma once

#include <cstddef>
#include <cstdint>

namespace steward::limits {

inline constexpr std::size_t kMaxFrameBytes = 16 << 20;  // one frame on any connection
inline constexpr std::size_t kMaxUpdateBytes = 2 << 20;  // one signed update
inline constexpr std::size_t kMaxResultBytes = 8 << 20;  // the result of one update
// Of an update or a result, what accountability may add; the rest is the service's.
inline constexpr std::size_t kMaxProvenanceBytes = 64 << 10;
inline constexpr std::size_t kMaxServiceResultBytes = kMaxResultBytes - kMaxProvenanceBytes;
inline constexpr std::size_t kMaxDependencies = 2048;    // that one update or answer names
inline constexpr std::size_t kMaxUserBytes = 64;         // a user's name, for accountability
inline constexpr std::size_t kMaxUsersPerClient = 1000;  // that are told apart
inline constexpr std::size_t kMaxBatchBytes = 8 << 20;   // one ordered batch, encoded
inline constexpr std::size_t kMaxBatchItems = 4096;
inline constexpr std::size_t kMaxForwardUpdates = 1024;
inline constexpr std::size_t kMaxNamedUpdates = 128;  // in one Inquiry or its answer
inline constexpr std::size_t kMaxInquiryBytes = 128 + 32 * kMaxNamedUpdates;
inline constexpr std::size_t kMaxLeavesPerBatch = 1 << 16;  // outputs signed at once
inline constexpr std::size_t kMaxSiteDataBytes = 4 << 20;   // outputs in one message, one event
inline constexpr std::size_t kMaxWideBatchBytes =
    kMaxSiteDataBytes / 2;                              // updates in one of its batches
inline constexpr std::size_t kMaxShareBytes = 4 << 10;  // a signature share, or its proof
inline constexpr std::size_t kMaxDealBytes = 16 << 10;  // one server's part in a share renewal
inline constexpr std::size_t kMaxRenewalMessageBytes = kMaxDealBytes + (1 << 10);
inline constexpr std::size_t kMaxLeafPath = 16;  // hashes from a leaf to its root
// All changes that wait for approval. Each operator can take the room of one.
inline constexpr std::size_t kMaxProposedBytes = 3 << 20;
inline constexpr std::size_t kMaxLoggedBytes = 64
                                               << 10;  // The log has the digest of a larger action.
inline constexpr std::size_t kMaxNonceBytes = 128;     // of a proof
inline constexpr std::size_t kMaxClaimBytes = 1 << 20;        // its nonce, time, command and reply
inline constexpr std::size_t kMaxChangeBytes = 512 << 10;     // a change of the configuration
inline constexpr std::size_t kMaxFoundingBytes = 256 << 10;   // All voters' tickets fit, signed.
inline constexpr std::size_t kMaxGuestFrameBytes = 32 << 10;  // an EpochRequest
inline constexpr std::size_t kMaxDetourBytes = 2 << 20;       // A larger message takes no detour.
inline constexpr std::size_t kMaxSites = 32;
inline constexpr std::size_t kMaxServersPerSite = 64;
inline constexpr std::size_t kMaxProofs = 64;              // signatures in one certificate
inline constexpr std::size_t kMaxVoteBytes = 208;          // one signed vote
inline constexpr std::size_t kMaxPagesPerMessage = 256;    // contents, of a snapshot
inline constexpr std::size_t kMaxGroupsPerMessage = 64;    // digests of their pages
inline constexpr std::size_t kMaxRangesPerMessage = 2048;  // of records, asked for
inline constexpr std::size_t kMaxStateRequestBytes = 96 + 11 * kMaxRangesPerMessage;
inline constexpr std::size_t kMaxPageGroups = 1 << 18;  // of a state: all that its keys allow
inline constexpr std::uint64_t kStatusWindow = 64;      // sequences a Status map speaks of
inline constexpr std::size_t kMaxSessionsPerClient = 4096;
// The client table keeps so much for one key, besides the large results that clients still await.
inline constexpr std::size_t kMaxClientResultBytes = 8 << 20;
// Every session can keep a result of this size. A larger one is kept until it is acknowledged.
inline constexpr std::size_t kSmallResultBytes = kMaxClientResultBytes / kMaxSessionsPerClient;
// While the awaited results of one key exceed this, servers postpone its writes.
inline constexpr std::size_t kMaxAwaitedResultBytes = 24 << 20;
inline constexpr int kReportedCheckpoints = 2;            // in the report of an executor
inline constexpr std::size_t kMaxKeyBytes = 1 << 10;      // service/kv
inline constexpr std::size_t kMaxValueBytes = 512 << 10;  // service/kv

// A ViewChange, of which every sequence of the window is prepared, with all its proofs, and which
// shows that all peers have lost their memory once.
constexpr std::size_t max_view_change_bytes(std::size_t quorum, std::size_t checkpoint_interval) {
  constexpr std::size_t kCandidateBytes = 96;
  constexpr std::size_t kBirthBytes = kMaxVoteBytes + 8;
  constexpr std::size_t kRest = (4 << 10) + kMaxServersPerSite * kBirthBytes;
  return kRest + quorum * kMaxVoteBytes +
         2 * checkpoint_interval * (quorum * kMaxVoteBytes + kCandidateBytes);
}

// The same among sites: as one output of a site, or inside another, with all sites' signatures no
// longer than so.
inline constexpr std::size_t kPlainSignatureBytes = 72;  // one, with what frames it
constexpr std::size_t max_wide_view_change_bytes(std::size_t quorum,
                                                 std::size_t checkpoint_interval,
                                                 std::size_t signature_bytes) {
  constexpr std::size_t kCandidateBytes = 96;
  constexpr std::size_t kRest = 64 << 10;  // the checkpoint's proofs too, certificates themselves
  // Paths are as long as they are under a few hundred outputs; longer ones are rare.
  constexpr std::size_t kVoteBytes = 160 + 10 * 34;
  const std::size_t vote = kVoteBytes + signature_bytes;
  return kRest + 2 * quorum * quorum * vote +
         2 * checkpoint_interval * (quorum * vote + kCandidateBytes);
}

// A view change among sites leaves room for the signature and the Merkle path with which another
// site passes it on.
inline constexpr std::size_t kMaxWideViewChangeBytes = kMaxSiteDataBytes - (72 << 10);

// The signed vote of a site with the longest Merkle path, which a Byzantine site may choose.
constexpr std::size_t max_wide_vote_bytes(std::size_t signature_bytes) {
  return 160 + kMaxLeafPath * 34 + signature_bytes;
}

// A certificate of sites that a site adopts. Its proofs may be whole messages with certificates of
// their own, and older releases nest those further.
constexpr std::size_t max_wide_certificate_bytes(std::size_t quorum, std::size_t signature_bytes) {
  return 8 * quorum * max_wide_vote_bytes(signature_bytes);
}

// Of the reports of a quorum of servers of Steward, together.
inline constexpr std::size_t kMaxReportsBytes = kMaxFrameBytes / 2;

// An aggregated round of Steward has at most so many batches. Together they have at most so many
// bytes, and no more than kMaxBatchItems updates.
inline constexpr std::size_t kMaxRoundBatches = 64;
inline constexpr std::size_t kMaxRoundBytes = 1 << 20;

// What a server of Steward reports on one global window, all of it with certificates: of a quorum's
// votes, or of the words of as many sites as order a batch.
constexpr std::size_t max_report_bytes(std::size_t quorum, std::size_t sites, std::size_t window) {
  constexpr std::size_t kEvidenceBytes = 96;
  constexpr std::size_t kWordBytes = 1 << 10;
  constexpr std::size_t kSlack = 8;
  const std::size_t votes = quorum * kMaxVoteBytes;
  const std::size_t words = (sites / 2 + 1) * kWordBytes;
  return (4 << 10) + (window + kSlack) * (kEvidenceBytes + (votes > words ? votes : words));
}

// Sequences and numbers of a link that another site claims: sums with them do not overflow.
inline constexpr std::uint64_t kMaxClaimedNumber = std::uint64_t{1} << 62;

}  // namespace steward::limits
