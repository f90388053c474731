// Says who handles each class of timer. Each owner has an enum of its own timers, and a switch over
// that enum. The compiler therefore refuses a new class until `timer_of` gives it an owner, and
// that owner has a case for it. The values of these enums never leave the process.
#pragma once

#include <optional>
#include <type_traits>

#include "server/step/outbox.h"

namespace steward::step {

// replica::Server handles these itself.
enum class ServerTimer {
  kFetch,
  kDonor,
  kMovePages,
  kReads,
  kHold,
  kClock,
  kForkWatch,
  kScrub,
  kRepair,
  kNewerSnapshot,
  kSpace,
  kQuarantine,
  kFoundingStored
};

// replica::Handover handles these for a server.
enum class HandoverTimer { kEpochPoll, kHandover, kPrefetch, kFinalStateStored };

// A trusted node handles these itself.
enum class NodeTimer {
  kFetch,
  kForkWatch,
  kSupply,
  kRelay,
  kPace,
  kLogCheck,
  kEpochPoll,
  kEpochRelay,
  kPosition,
  kQuarantine,
  kFoundingStored
};

// delivery::ExecutorOrdering handles these.
enum class ExecutorTimer { kSupply, kPosition };

// ordering::SharedParts handles these for both architectures.
enum class SharedTimer {
  kSigning,
  kEvidence,
  kTransit,
  kStartWait,
  kSynced,
  kSiteEcho,
  kLeaving,
  kLeaderSilence,
  kSpacing
};

// ordering::ComposedOrdering handles these itself.
enum class ComposedTimer {
  kCore,
  kLogicalMachine,
  kRetransmit,
  kAckRepeat,
  kDoubt,
  kGreeting,
  kRefresh,
  kForward,
  kLate,
  kWatch,
  kIdle,
  kIntroduce,
  kLeaderPace,
  kLinkPace,
  kLinkArrivals,
  kLeaderSitePace,
  kBrake,
  kSpareEvents
};

// ordering::IntegratedOrdering handles these itself.
enum class IntegratedTimer {
  kCore,
  kLate,
  kCatchUp,
  kProposalBrake,
  kForward,
  kIdle,
  kIntroduce,
  kLeaderPace,
  kRefresh,
  kGlobalRenewal
};

// Returns the argument whose type is `Own`, if there is one.
template <class Own, class First, class... Others>
constexpr std::optional<Own> among([[maybe_unused]] First first,
                                   [[maybe_unused]] Others... others) {
  if constexpr (std::is_same_v<Own, First>) {
    return first;
  } else if constexpr (sizeof...(others) > 0) {
    return among<Own>(others...);
  } else {
    return std::nullopt;
  }
}

// Returns the timer of the enum `Own` that stands for this class, or nullopt if the class belongs
// to other owners. A class has two owners only if no member of a cluster runs both.
template <class Own>
constexpr std::optional<Own> timer_of(TimerClass timer_class) {
  using enum TimerClass;
  // clang-format off
  switch (timer_class) {
    case kCore: return among<Own>(ComposedTimer::kCore, IntegratedTimer::kCore);
    case kLogicalMachine: return among<Own>(ComposedTimer::kLogicalMachine);
    case kRetransmit: return among<Own>(ComposedTimer::kRetransmit);
    case kAckRepeat: return among<Own>(ComposedTimer::kAckRepeat);
    case kSigning: return among<Own>(SharedTimer::kSigning);
    case kForward: return among<Own>(ComposedTimer::kForward, IntegratedTimer::kForward);
    case kFetch: return among<Own>(ServerTimer::kFetch, NodeTimer::kFetch);
    case kRefresh: return among<Own>(ComposedTimer::kRefresh, IntegratedTimer::kRefresh);
    case kGlobalRenewal: return among<Own>(IntegratedTimer::kGlobalRenewal);
    case kWatch: return among<Own>(ComposedTimer::kWatch);
    case kIntroduce: return among<Own>(ComposedTimer::kIntroduce, IntegratedTimer::kIntroduce);
    case kIdle: return among<Own>(ComposedTimer::kIdle, IntegratedTimer::kIdle);
    case kEvidence: return among<Own>(SharedTimer::kEvidence);
    case kDonor: return among<Own>(ServerTimer::kDonor);
    case kMovePages: return among<Own>(ServerTimer::kMovePages);
    case kLate: return among<Own>(ComposedTimer::kLate, IntegratedTimer::kLate);
    case kCatchUp: return among<Own>(IntegratedTimer::kCatchUp);
    case kProposalBrake: return among<Own>(IntegratedTimer::kProposalBrake);
    case kDoubt: return among<Own>(ComposedTimer::kDoubt);
    case kGreeting: return among<Own>(ComposedTimer::kGreeting);
    case kTransit: return among<Own>(SharedTimer::kTransit);
    case kReads: return among<Own>(ServerTimer::kReads);
    case kScrub: return among<Own>(ServerTimer::kScrub);
    case kRepair: return among<Own>(ServerTimer::kRepair);
    case kNewerSnapshot: return among<Own>(ServerTimer::kNewerSnapshot);
    case kSpace: return among<Own>(ServerTimer::kSpace);
    case kStartWait: return among<Own>(SharedTimer::kStartWait);
    case kForkWatch: return among<Own>(ServerTimer::kForkWatch, NodeTimer::kForkWatch);
    case kPosition: return among<Own>(NodeTimer::kPosition, ExecutorTimer::kPosition);
    case kSupply: return among<Own>(NodeTimer::kSupply, ExecutorTimer::kSupply);
    case kRelay: return among<Own>(NodeTimer::kRelay);
    case kPace: return among<Own>(NodeTimer::kPace);
    case kLogCheck: return among<Own>(NodeTimer::kLogCheck);
    case kHold: return among<Own>(ServerTimer::kHold);
    case kEpochPoll: return among<Own>(HandoverTimer::kEpochPoll, NodeTimer::kEpochPoll);
    case kHandover: return among<Own>(HandoverTimer::kHandover);
    case kPrefetch: return among<Own>(HandoverTimer::kPrefetch);
    case kFinalStateStored: return among<Own>(HandoverTimer::kFinalStateStored);
    case kEpochRelay: return among<Own>(NodeTimer::kEpochRelay);
    case kClock: return among<Own>(ServerTimer::kClock);
    case kSynced: return among<Own>(SharedTimer::kSynced);
    case kSiteEcho: return among<Own>(SharedTimer::kSiteEcho);
    case kLeaderPace: return among<Own>(ComposedTimer::kLeaderPace, IntegratedTimer::kLeaderPace);
    case kLinkPace: return among<Own>(ComposedTimer::kLinkPace);
    case kLinkArrivals: return among<Own>(ComposedTimer::kLinkArrivals);
    case kLeaderSitePace: return among<Own>(ComposedTimer::kLeaderSitePace);
    case kBrake: return among<Own>(ComposedTimer::kBrake);
    case kLeaving: return among<Own>(SharedTimer::kLeaving);
    case kLeaderSilence: return among<Own>(SharedTimer::kLeaderSilence);
    case kQuarantine: return among<Own>(ServerTimer::kQuarantine, NodeTimer::kQuarantine);
    case kSpacing: return among<Own>(SharedTimer::kSpacing);
    case kSpareEvents: return among<Own>(ComposedTimer::kSpareEvents);
    case kFoundingStored:
      return among<Own>(ServerTimer::kFoundingStored, NodeTimer::kFoundingStored);
  }
  // clang-format on
  return std::nullopt;
}

}  // namespace steward::step
