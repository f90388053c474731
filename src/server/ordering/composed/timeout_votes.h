// A logical machine has no clock. Each server times the machine's timers by itself and votes for
// their expiry, and enough votes make a timeout event (docs/protocols/sites.md).
// Not thread-safe.
#pragma once

#include <map>
#include <optional>

#include "protocol/site/logical_machine.h"
#include "server/ordering/epoch_config.h"
#include "server/step/outbox.h"
#include "server/verify/inbound.h"

namespace steward::ordering {

// Sends this server's vote to its whole site, itself included.
void vote_for_expiry(const wire::TimerExpired& vote, step::Outbox& box);

class TimeoutVotes {
 public:
  // All references outlive this object.
  TimeoutVotes(const EpochConfig& epoch, const site::LogicalMachine& machine, step::Outbox& box)
      : epoch_(epoch), machine_(machine), box_(box) {}

  void arm(const site::LmTimerArm& arm);  // or disarms
  void disarm_all();
  // Votes if `may_vote`, and repeats this until the timeout has been ordered. The two timers of a
  // state from other sites measure no time, so their owner calls this to cast the first vote.
  void on_timer(site::LmTimerId timer, bool may_vote = true);  // TimerClass::kLogicalMachine
  // Returns the event once enough servers have voted.
  std::optional<wire::LmTimeout> on_vote(ServerId from, const verify::ExpiredTimer& in);

  std::optional<std::uint64_t> generation_of(site::LmTimerId timer) const;
  bool has_voted(site::LmTimerId timer) const;
  void check_invariants() const;

 private:
  struct Vote {
    std::uint64_t generation = 0;
    std::uint32_t times = 0;
    Bytes proof;
  };

  std::optional<Duration> first_wait(const site::LmTimerArm& arm) const;
  bool is_renewal_due() const;

  const EpochConfig& epoch_;
  const site::LogicalMachine& machine_;
  step::Outbox& box_;
  std::map<site::LmTimerId, std::uint64_t> generations_;  // of the armed timers
  std::map<site::LmTimerId, std::map<ServerIndex, Vote>> votes_;
};

}  // namespace steward::ordering
