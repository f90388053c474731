// LeaderSitePace times the updates that wait for another site to order them, and votes to suspect a
// leader site that is convicted or unwanted, or whose debt has reached its budget
// (docs/protocols/pace.md#the-leader-site). All times are real. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "protocol/site/logical_machine.h"
#include "server/ordering/composed/update_router.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/pace/debt.h"
#include "server/ordering/shared_parts.h"
#include "server/step/replicated_state.h"
#include "server/step/timer.h"

namespace steward::ordering {

Debt::Terms leader_site_terms(const ClusterConfig& config);

class LeaderSitePace {
 public:
  struct Position {
    bool is_current = false;  // This server knows what its site has executed.
    ServerIndex local_leader = 0;
    Duration extra_delay{0};  // of slow links
  };

  // All references outlive this object.
  LeaderSitePace(const EpochConfig& epoch, const site::LogicalMachine& machine,
                 const step::OrderState& order, SharedParts& shared, UpdateRouter& router,
                 step::Outbox& box);

  void on_timer(const Position& now);  // TimerClass::kLeaderSitePace
  void finish_step();
  void add_status(wire::PaceStatus& status) const;

 private:
  bool is_judged() const;
  bool is_timed(const site::UpdateKey& key) const;
  std::optional<Duration> usual_allowance() const;
  void follow_load();
  bool has_overdue_late_update(Duration overdue_if_before);
  void vote_against_unwanted();
  void vote();

  const EpochConfig& epoch_;
  const site::LogicalMachine& machine_;
  const step::OrderState& order_;
  SharedParts& shared_;
  UpdateRouter& router_;
  step::Outbox& box_;
  step::Timer timer_;
  Duration period_{0};  // of the timer
  Duration look_is_due_{0};
  Debt debt_;
  View view_ = 0;
  Duration looked_at_{0};
  Duration excused_at_{0};  // All waits began anew then.
  Duration charged_until_{0};
  Duration next_vote_at_{0};  // against an unwanted site
  std::uint64_t executed_updates_ = 0;
  std::uint64_t executed_large_bytes_ = 0;
  std::map<site::UpdateKey, Duration> late_since_;
};

}  // namespace steward::ordering
