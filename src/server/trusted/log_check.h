// Keeps the trusted nodes of a cluster of one site from ordering anew what they have lost. No other
// site could tell them, so each compares its log with the executors' receipts when it starts
// (docs/protocols/trusted-nodes.md). Not thread-safe.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "server/ordering/epoch_config.h"
#include "server/step/timer.h"
#include "server/verify/inbound.h"

namespace steward::trusted {

class LogCheck {
 public:
  static constexpr std::size_t kMostHeldBytes = 8 << 20;
  // By then a node that only lags has normally caught up.
  static constexpr Duration kComplainAfter{10'000'000};

  // Both outlive it.
  LogCheck(const ordering::EpochConfig& epoch, step::Outbox& box);

  bool has_passed() const { return has_passed_; }
  bool wants_receipts() const { return !has_passed_ && !has_heard_enough(); }
  bool is_behind(Sequence ordered) const { return !has_passed_ && ordered < proven_; }

  void on_report(ServerIndex from, const verify::Reported& in);
  // Keeps an update until the check has passed, if there is room.
  void hold(const verify::CheckedUpdate& update);
  // Returns the updates that it has kept, once the check has passed.
  std::vector<verify::CheckedUpdate> follow(Sequence ordered);
  void on_timer(Sequence ordered);  // TimerClass::kLogCheck
  void add_status(wire::StatusReply& reply) const;

 private:
  bool has_heard_enough() const { return heard_.size() >= epoch_.site().holders().one_correct(); }

  const ordering::EpochConfig& epoch_;
  step::Outbox& box_;
  step::Timer timer_;
  bool has_passed_;
  std::set<ServerIndex> heard_;
  Sequence proven_ = 0;
  std::vector<verify::CheckedUpdate> held_;
  std::size_t held_bytes_ = 0;
  std::string complaint_;
};

}  // namespace steward::trusted
