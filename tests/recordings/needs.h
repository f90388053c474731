// Lists the recordings that need each gate of execution. They must differ if its feature is forced.
#pragma once

#include <optional>
#include <string_view>

#include "common/features.h"

namespace steward::recordings {

enum class Difference {
  kCheckpoint,  // The last checkpoint has another digest, or is compared with other sites.
  kLastAnswer,  // The last batch, which in most cases reads the stored values, has other answers.
};

struct Need {
  std::string_view recording;
  Feature feature;
  Difference difference = Difference::kLastAnswer;
  std::optional<Rules> version = {};  // The default is the last one without the feature.
};

inline constexpr Need kNeeds[] = {
    {"mark before a write", Feature::kOrderedGraphPages, Difference::kCheckpoint},
    {"maxmemory", Feature::kWorkBudget},
    {"costly pipeline", Feature::kWorkBudget},
    {"sessions", Feature::kSessionOwners},
    {"large results", Feature::kSessionOwners},
    {"flooded history", Feature::kHistoryReserve},
    {"refused write", Feature::kRefusedWritesIgnored},
    {"mark of a nameless user", Feature::kCheckedUserMarks},
    {"raises", Feature::kAdminLog, Difference::kCheckpoint},
    {"scan", Feature::kRecords},
    {"adoption", Feature::kRecords, Difference::kLastAnswer, Rules(0)},
    {"client batch", Feature::kPacks},
    {"exposure", Feature::kExposure},
    {"declined write", Feature::kDeclinedWritesIgnored},
    {"watched key", Feature::kWholeKeyNames},
    {"adoption", Feature::kWholeKeyNames, Difference::kCheckpoint},
    {"forgotten mark", Feature::kExposureAfterWithdrawal},
    {"adoption", Feature::kWriterBesideValue},
    {"large history", Feature::kHistoryInRecords, Difference::kCheckpoint},
    {"large results", Feature::kBoundedTablePages, Difference::kCheckpoint},
    {"small reservation", Feature::kReservedResults},
    {"limit in a transaction", Feature::kReservedResults},
    {"sessions", Feature::kComparedCheckpoints, Difference::kCheckpoint},
    {"restore", Feature::kRestore},
    {"change", Feature::kReconfiguration},
    {"raise during a change", Feature::kReconfiguration},
    {"updates of servers", Feature::kAgreedTime, Difference::kCheckpoint},
    {"deadlines", Feature::kExpiry},
    {"conditions", Feature::kConditionalWrites},
    {"changed watch", Feature::kConditionalWrites},
    {"script", Feature::kScripts},
    {"renames", Feature::kMoreKeyCommands},
    {"adoption", Feature::kReplayContext, Difference::kCheckpoint},
    {"alternatives", Feature::kAlternativeReads},
    {"long script", Feature::kCountedScriptWork},
    {"logarithm", Feature::kExactScriptNumbers},
    {"overdue key", Feature::kOwnTime},
    {"many deadlines", Feature::kPromptRemoval},
    {"withdrawal", Feature::kOwnProposals},
    {"change without a server", Feature::kAbsenceAtFinish},
    {"restore into an emptied store", Feature::kRestoreIntoEmptyStore},
    {"updates of servers", Feature::kRenewalInGlobalOrder},
    {"plain request with a graph", Feature::kChangeableAccountability},
    {"wrapped request without a graph", Feature::kChangeableAccountability},
    {"rule of a client", Feature::kPermissions},
    {"subscription", Feature::kMessageLog},
    {"collections", Feature::kCollections},
    {"adoption", Feature::kCollections, Difference::kLastAnswer, Rules(6)},
    {"bit", Feature::kScriptLibraries},
    {"returned element", Feature::kReturnedElements},
    {"restore over a rule", Feature::kChosenRestoreRules},
    {"restore of chosen rules", Feature::kChosenRestoreRules},
    {"filtered search", Feature::kCompleteSearches},
    {"long script", Feature::kOrdinaryScriptPrices},
    {"many patterns", Feature::kFairPatternQuota},
    {"notifications at an adoption", Feature::kAdoptionEndsNotifications},
    {"resumed watch", Feature::kSharedWatches},
    {"large range", Feature::kLargeRangeRemovals},
    {"work factor", Feature::kRaisedWorkBudgets},
    {"move in a full store", Feature::kDrainableStore},
    {"worker in a full store", Feature::kDrainableStore},
    {"script in a full store", Feature::kDrainableStore},
    {"range of names", Feature::kRangesAcrossScores},
    {"random pops", Feature::kVariedRandomChoices},
    {"random pop in a script", Feature::kVariedRandomChoices},
    {"cmsgpack", Feature::kMessagePack},
    {"inspections", Feature::kInspectionCommands},
    {"imported rule", Feature::kImportedRules},
    {"replaced users", Feature::kImportedRules},
    {"ordered read", Feature::kUnstoredReads, Difference::kCheckpoint},
    {"write with a margin", Feature::kWriteWindows, Difference::kCheckpoint},
    {"write as a barrier", Feature::kReadBarriers},
    {"results of two processes", Feature::kAwaitedResults, Difference::kCheckpoint},
    {"cleanup in a full store", Feature::kUnchargedRebuilds},
    {"hidden names", Feature::kHiddenNames},
    {"pinned script", Feature::kPinnedScripts},
    {"deleted rule", Feature::kExplicitRules},
    {"restore of chosen rules", Feature::kExplicitRules},
    {"titles", Feature::kFaithfulTitles},
    {"unprintable rule", Feature::kFaithfulTitles, Difference::kCheckpoint},
    {"change", Feature::kTickets},
    {"stream", Feature::kStreams},
    {"revision", Feature::kKeyHistory},
    {"change", Feature::kApprovals, Difference::kCheckpoint},
};

}  // namespace steward::recordings
