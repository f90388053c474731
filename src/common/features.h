// The table of named features, and the only place that compares rules numbers (cluster versions).
//
// What an ordered update does to the replicated state may change between releases. A release serves
// only its own cluster version, but its servers execute the logs of earlier releases again, and
// must reproduce their results. Code that replays therefore asks for a feature by name. A release
// adds at most one number. See docs/protocols/epochs.md#cluster-versions.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace steward {

enum class Feature : std::uint8_t {
  kOrderedGraphPages,
  kExpiredUpdatesDropped,
  kCheckedComplaints,
  kRulesInClusterId,
  kRestartHandshake,
  kShareEpochRecovery,
  kFreshDealKeys,
  kWorkBudget,
  kSessionOwners,
  kHistoryReserve,
  kRefusedWritesIgnored,
  kCheckedUserMarks,
  kAdminLog,
  kNoRepeatedLargeMessages,
  kWideLogLimit,
  kRecords,
  kPacks,
  kExposure,
  kDeclinedWritesIgnored,
  kWholeKeyNames,
  kExposureAfterWithdrawal,
  kRequestedWideCheckpoint,
  kWriterBesideValue,
  kHistoryInRecords,
  kBoundedSiteOutput,
  kBoundedTablePages,
  kReservedResults,
  kComparedCheckpoints,
  kShareRecovery,
  kRestore,
  kReconfiguration,
  kAgreedTime,
  kExpiry,
  kConditionalWrites,
  kScripts,
  kMoreKeyCommands,
  kReplayContext,
  kAlternativeReads,
  kBoundedOvertaking,
  kPace,
  kBacklog,
  kOpeningBatch,
  kCountedScriptWork,
  kExactScriptNumbers,
  kOwnTime,
  kPromptRemoval,
  kOwnProposals,
  kAbsenceAtFinish,
  kRestoreIntoEmptyStore,
  kLargerProposals,
  kRenewalInGlobalOrder,
  kChangeableAccountability,
  kPermissions,
  kMessageLog,
  kCollections,
  kScriptLibraries,
  kReturnedElements,
  kChosenRestoreRules,
  kCompleteSearches,
  kOrdinaryScriptPrices,
  kFairPatternQuota,
  kAdoptionEndsNotifications,
  kSharedWatches,
  kPostponedRepeats,
  kJointViewChanges,
  kEndingBackOffs,
  kChangeEndsRenewal,
  kDiscardedBatches,
  kMovableLead,
  kPostponedBatches,
  kLargeRangeRemovals,
  kRaisedWorkBudgets,
  kDrainableStore,
  kRangesAcrossScores,
  kVariedRandomChoices,
  kMessagePack,
  kInspectionCommands,
  kImportedRules,
  kSilentSources,
  kUnstoredReads,
  kUnchargedRebuilds,
  kHiddenNames,
  kPinnedScripts,
  kExplicitRules,
  kFaithfulTitles,
  kRequestedViewProof,
  kPlainStatus,
  kTickets,
  kWriteWindows,
  kReadBarriers,
  kAwaitedResults,
  kNamedRepeats,
  kStreams,
  kKeyHistory,
  kApprovals,
  kCount,
};

struct FeatureRow {
  Feature feature;
  std::uint32_t since;  // the first rules number that has it
  std::string_view effect;
};

// Rules 0 are those of the first release. The rows are in the order of `Feature`.
inline constexpr std::array<FeatureRow, static_cast<std::size_t>(Feature::kCount)> kFeatures = {{
    {Feature::kOrderedGraphPages, 1,
     "The pages of the Accountability Graph follow from the order of updates alone."},
    {Feature::kExpiredUpdatesDropped, 1, "A site waits for no update whose session has expired."},
    {Feature::kCheckedComplaints, 1,
     "A complaint in a key renewal names its deal, and an epoch that only retracts deals does not "
     "count as a renewal."},
    {Feature::kRulesInClusterId, 1, "The id of a new cluster covers its rules and client names."},
    {Feature::kRestartHandshake, 2,
     "A site whose servers all restart asks the other sites whether it has lost state."},
    {Feature::kShareEpochRecovery, 2,
     "A site that has lost the epoch of its key shares takes it from its servers."},
    {Feature::kFreshDealKeys, 2, "A key renewal begins with new encryption keys for its deals."},
    {Feature::kWorkBudget, 3,
     "A request has a budget of work, and operators can limit the bytes that clients store."},
    {Feature::kSessionOwners, 3, "A session belongs to the process that opened it."},
    {Feature::kHistoryReserve, 3,
     "The provenance log keeps a reserve against a client that floods its history."},
    {Feature::kRefusedWritesIgnored, 3, "A refused command is not the last writer of its keys."},
    {Feature::kCheckedUserMarks, 3, "Only users whom the servers tell apart can be marked."},
    {Feature::kAdminLog, 3, "The last admin commands are part of the replicated state."},
    {Feature::kNoRepeatedLargeMessages, 3,
     "A site does not resend a large message that is still on a link."},
    {Feature::kWideLogLimit, 3, "The leader site forces a checkpoint when its log is large."},
    {Feature::kRecords, 4, "Keys, values and their last writers are records on disk."},
    {Feature::kPacks, 5, "An update may be a batch of requests under one signature."},
    {Feature::kExposure, 6,
     "What a user writes after reading tainted data is exposed, and no read is lost through DEL, "
     "a long list of reads or a switch to the regenerated state."},
    {Feature::kDeclinedWritesIgnored, 6, "A command whose condition does not hold is no write."},
    {Feature::kWholeKeyNames, 7,
     "The provenance log identifies a key by the whole key, and not by a hash of 64 bits."},
    {Feature::kExposureAfterWithdrawal, 7,
     "Withdrawing the last mark does not clear pruned updates that may be exposed without it."},
    {Feature::kRequestedWideCheckpoint, 7,
     "The leader site orders empty batches up to a checkpoint when that frees deleted data."},
    {Feature::kWriterBesideValue, 7, "The last writer of a key is stored beside its value."},
    {Feature::kHistoryInRecords, 7, "The provenance log keeps its history on disk, as records."},
    {Feature::kBoundedSiteOutput, 7,
     "No other site can make a site send a message that is too large, or repeat its late updates "
     "to third sites."},
    {Feature::kBoundedTablePages, 7,
     "A page of the client table that outgrows its limit is stored in pieces."},
    {Feature::kReservedResults, 7,
     "A request may reserve room for its result, each client key has a budget of work in each "
     "batch, and no limit splits a transaction."},
    {Feature::kComparedCheckpoints, 7,
     "Servers compare the digests of their checkpoints with other sites."},
    {Feature::kShareRecovery, 7,
     "A server gets a lost key share from its peers, and scheduled renewals pause before they "
     "forget a deal that a server needs."},
    {Feature::kRestore, 7, "An operator can restore a snapshot into a new cluster."},
    {Feature::kReconfiguration, 7, "Operators can change the configuration of a running cluster."},
    {Feature::kAgreedTime, 7, "Servers report their clocks, from which the agreed time follows."},
    {Feature::kExpiry, 7, "Keys can have deadlines."},
    {Feature::kConditionalWrites, 7, "The key-value store has WATCH, SET IFEQ and DELIFEQ."},
    {Feature::kScripts, 7, "The key-value store runs the Lua scripts that operators allow."},
    {Feature::kMoreKeyCommands, 7,
     "The key-value store has RENAME, COPY and the remaining commands on strings."},
    {Feature::kReplayContext, 7,
     "The provenance log executes an update again under its own rules and agreed time."},
    {Feature::kAlternativeReads, 7,
     "GETANY reads keys as alternatives, of which a write needs only one."},
    {Feature::kBoundedOvertaking, 7,
     "The leader site proposes late updates in turns with the older ones that they overtake."},
    {Feature::kPace, 8,
     "Servers replace a leader, a link or a leader site that is slower than a correct one would "
     "be."},
    {Feature::kBacklog, 8,
     "A site that fetches the state of other sites keeps the batches that follow it on disk."},
    {Feature::kOpeningBatch, 8,
     "Under the Steward protocol, a cluster file can make an epoch begin with an empty batch."},
    {Feature::kCountedScriptWork, 8, "A script pays for the work that the interpreter counts."},
    {Feature::kExactScriptNumbers, 8,
     "A script's numbers depend on neither the processor nor the C library, and all functions of "
     "`math` but the random ones exist."},
    {Feature::kOwnTime, 8,
     "A request finds no key whose deadline has passed by the clock of its sender."},
    {Feature::kPromptRemoval, 8,
     "A batch removes at least as many expired keys as it has given deadlines."},
    {Feature::kOwnProposals, 8,
     "Each operator supports one proposal, and it takes as many operators to withdraw or replace "
     "a change as to approve it."},
    {Feature::kAbsenceAtFinish, 8,
     "The step that finishes a change may list other absent members."},
    {Feature::kRestoreIntoEmptyStore, 8,
     "A snapshot can be restored whenever the store is empty, even after other updates."},
    {Feature::kLargerProposals, 8,
     "A leader site with many bytes outstanding makes larger proposals, and keeps a longer log."},
    {Feature::kRenewalInGlobalOrder, 8,
     "Under the Steward protocol, sites renew and recover their key shares in the global order."},
    {Feature::kChangeableAccountability, 8,
     "A change of the configuration may start or stop the Accountability Graph."},
    {Feature::kPermissions, 8, "Servers check requests against the rules of clients and users."},
    {Feature::kMessageLog, 8,
     "Clients can publish and subscribe, and follow the changes of keys, in a replicated log."},
    {Feature::kCollections, 8, "The key-value store has hashes, sets, lists and sorted sets."},
    {Feature::kScriptLibraries, 8, "Scripts have the libraries `cjson` and `bit`."},
    {Feature::kReturnedElements, 9,
     "A gateway can return the elements of a blocking pop whose client has left, even to a full "
     "store."},
    {Feature::kChosenRestoreRules, 9,
     "A restore keeps the access rules that the operator chooses."},
    {Feature::kCompleteSearches, 9,
     "A sender that predates permissions gets an error in place of a filtered SCAN or KEYS."},
    {Feature::kOrdinaryScriptPrices, 9, "Scripts pay less for keys, appends and ordinary powers."},
    {Feature::kFairPatternQuota, 9, "Ordinary patterns take less of the quota of subscriptions."},
    {Feature::kAdoptionEndsNotifications, 9,
     "An adoption ends the subscriptions to keyspace notifications."},
    {Feature::kSharedWatches, 9, "The watches of a library client share one registration."},
    {Feature::kPostponedRepeats, 9,
     "A site repeats fewer late updates while its link to the leader site still holds some."},
    {Feature::kJointViewChanges, 9, "A timeout makes no server or site leave its view alone."},
    {Feature::kEndingBackOffs, 9,
     "The timeouts of views and links do not stay long after an outage."},
    {Feature::kChangeEndsRenewal, 9, "A pending change ends a key renewal that is under way."},
    {Feature::kDiscardedBatches, 9,
     "A site stops waiting for a batch once all other sites have said that it is discarded."},
    {Feature::kMovableLead, 9,
     "Messages take a detour around a broken link, and the lead moves from a server that stops, "
     "from an unfit site, or at an operator's request."},
    {Feature::kPostponedBatches, 9,
     "The leader site spaces its proposals, and votes that decide nothing wait for another batch."},
    {Feature::kLargeRangeRemovals, 9,
     "A range of a sorted set is removed at any size, and its names are swept later."},
    {Feature::kRaisedWorkBudgets, 9, "Operators can raise the budgets of work."},
    {Feature::kDrainableStore, 9,
     "Moves and scripts that remove data may exceed maxmemory by a reserve."},
    {Feature::kRangesAcrossScores, 9, "A range of names in a sorted set may span several scores."},
    {Feature::kVariedRandomChoices, 9,
     "Random choices differ between simultaneous requests and scripts."},
    {Feature::kMessagePack, 9, "Scripts have the library `cmsgpack`."},
    {Feature::kInspectionCommands, 9,
     "The key-value store has EVAL_RO, EVALSHA_RO, TOUCH, RANDOMKEY and MEMORY USAGE."},
    {Feature::kImportedRules, 9,
     "Access rules can have the password hashes and the forms of Redis' ACL files."},
    {Feature::kSilentSources, 9,
     "A site that catches up does not wait long for batches from a site that is silent."},
    {Feature::kUnstoredReads, 10, "The client table keeps no result of an ordered read."},
    {Feature::kUnchargedRebuilds, 10,
     "A full store accepts a cleanup that rebuilds the index of a collection."},
    {Feature::kHiddenNames, 10, "SCAN reveals nothing about the names of keys that are hidden."},
    {Feature::kPinnedScripts, 10, "An allowed SHA-1 digest admits only one source of a script."},
    {Feature::kExplicitRules, 10, "A rule that limits a client key or `default` is never deleted."},
    {Feature::kFaithfulTitles, 10,
     "The title of an update in the graph keeps its key's bytes, and shows what it leaves out."},
    {Feature::kRequestedViewProof, 10,
     "A site that has fetched the state asks at once for the proof of a view that it has missed."},
    {Feature::kPlainStatus, 10, "A Status between sites has each of its values in its own field."},
    {Feature::kTickets, 10,
     "The end of an epoch lists the stores and runs that may vote in the next one, which needs no "
     "opening batch."},
    {Feature::kWriteWindows, 10,
     "An update may have a window in agreed time, outside which it is refused."},
    {Feature::kReadBarriers, 10, "An update may be a barrier, which does not reach the service."},
    {Feature::kAwaitedResults, 10,
     "The client table keeps a large result until it is acknowledged, or postpones the write."},
    {Feature::kNamedRepeats, 10,
     "A site's timers send only the names of late updates, and ask for no batches."},
    {Feature::kStreams, 10, "The key-value store has streams."},
    {Feature::kKeyHistory, 10, "The key-value store keeps the history of chosen prefixes."},
    {Feature::kApprovals, 10,
     "An admin command needs as many operators as a change does, and enters the log of actions."},
}};

// New clusters begin with these rules, and servers serve clients under no others.
inline constexpr std::uint32_t kNewestRules = kFeatures.back().since;

// Every version has this feature. Only tests set it, to show that a recorded log needs the
// feature's gate (common/testing/forced_feature.h).
inline constinit Feature feature_forced_by_test = Feature::kCount;

// A rules number. It has no comparison operators, so that behaviour is chosen by `has` alone.
class Rules {
 public:
  constexpr explicit Rules(std::uint32_t number) : number_(number) {}

  static constexpr Rules oldest() { return Rules(0); }
  static constexpr Rules newest() { return Rules(kNewestRules); }
  static constexpr Rules first_with(Feature feature) {
    return Rules(kFeatures.at(static_cast<std::size_t>(feature)).since);
  }

  bool has(Feature feature) const {
    return includes(first_with(feature)) || feature == feature_forced_by_test;
  }

  // These three serve the code that raises, stores and loads the number.
  constexpr bool is_known() const { return newest().includes(*this); }
  constexpr bool includes(Rules other) const { return number_ >= other.number_; }
  constexpr bool is(Rules other) const { return number_ == other.number_; }

  // For messages, files and people.
  constexpr std::uint32_t number() const { return number_; }

 private:
  std::uint32_t number_;
};

}  // namespace steward
