// Attacks on pace (docs/protocols/pace.md): the holder of a role does all its work, but late.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "sim/attacks/adversary.h"
#include "sim/cluster/cluster.h"

namespace steward::sim {

enum class Tactic {
  kProposals,         // A local leader delays its proposals.
  kCommits,           // It proposes on time to all but one follower, and delays its own Commit.
  kTinyBatches,       // It takes one message at a time, and pauses after each.
  kPadding,           // It delays its proposals, and fills them with old updates.
  kOneFollower,       // It delays the updates of one follower, and those that others show it.
  kForwarder,         // A forwarder delays all that it carries to other sites.
  kAcknowledgements,  // It delays only acknowledgements.
  kPeer,              // A peer delays what it receives from other sites.
  kEntry,             // A server delays the client updates that it passes on.
  kLeaderSite,        // A leader site delays its messages to all other sites.
  kOneSite,           // It delays only those to the next site.
  kRepresentative,    // A representative of the Steward protocol delays its work.
};

struct Timing {
  Tactic tactic;
  // Without a delay, the attacker takes as much time as it can without losing its role. It reads
  // the debts, budgets and beats of the correct servers for that. A leader that pads may lose its
  // role even without delay, because it has to fetch each batch that it has changed.
  std::optional<Duration> delay = {};
};

// These attackers see more than their own messages. The cluster outlives them.
struct Insight {
  const Cluster& cluster;
  std::function<void(Duration delay, std::function<void()> work)> after;
};

// The attacker also lies in echoes and in answers about links, and never complains. An adversary
// has at most one such strategy.
StrategyPtr work_slowly(const Insight& insight, std::vector<Timing> timings);

// A follower tries to have correct holders replaced. It claims the fastest disk and the shortest
// beat, says that every message of a link was late, always complains, and floods overdue updates.
StrategyPtr raise_false_alarms(const Insight& insight);

// Only this timeout replaces such an attacker below the cluster version of pace.
Duration timeout_against(Tactic tactic, const ClusterConfig& config);

// By chance, this adds one of these attacks to the strategies, or puts it in their place.
void draw_timing_strategies(const Insight& insight, const ClusterConfig& config, bool whole_site,
                            Random random, std::vector<StrategyPtr>& strategies);

}  // namespace steward::sim
