// An operator who restores a snapshot into the simulated cluster before its users begin. The
// snapshot is of a cluster with another hash key, and sets the counters that the users increment.
// The operator may first use the cluster in ways that leave its store empty.
#pragma once

#include <deque>
#include <functional>
#include <initializer_list>
#include <optional>

#include "sim/workloads/site_clients.h"
#include "wire/restore.pb.h"

namespace steward::sim {

class RestoredStart {
 public:
  // `may_be_ended`: other clients write meanwhile, or the operator's whole site lies.
  // `earlier_use` draws what the operator does first.
  RestoredStart(const Environment& environment, SiteClients& clients, bool may_be_ended,
                std::optional<Random> earlier_use, std::function<void()> done);

  void start() { act(); }
  void expect_end() { may_be_ended_ = true; }

 private:
  // An action sends one request. It is repeated until its result arrives.
  using Action = std::function<void()>;

  void add_earlier_use(Random& random, const std::deque<wire::RestoreStep>& other_steps);
  void add_rules_to_choose(bool takes_snapshots);
  void add_update(const Bytes& request);
  void add_step(const wire::RestoreStep& step);
  void act();
  void go_on(bool is_finished);
  void on_step_result(const wire::RestoreStep& step, const Bytes& result);

  const Environment& env_;
  SiteClients& clients_;
  bool may_be_ended_;
  const std::function<void()> done_;
  std::deque<Action> actions_;
  std::optional<bool> takes_snapshots_rules_;  // It is empty unless the operator chooses.
  std::uint64_t seen_rules_version_ = 0;
};

}  // namespace steward::sim
