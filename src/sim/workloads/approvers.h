// The operators of all sites where several are required (docs/protocols/approvals.md). They approve
// each admin command that the cluster has refused to one of them, as its sender would ask them to.
// One thread uses it, and it does not move.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include "sim/workloads/roving_operator.h"
#include "wire/action.pb.h"

namespace steward::sim {

class Approvers {
 public:
  explicit Approvers(World& world);  // `world` outlives it.

  // `completed` gets an error if it has missed the result.
  void propose(Bytes payload, SiteClients::Completed completed);
  // The users of a site share its operator's key, and would lose their rights without a rule.
  void grant_rights(const std::function<void()>& then);
  bool is_idle() const { return queue_.empty(); }

 private:
  struct Wanted {
    Bytes payload;
    SiteClients::Completed completed;
    std::optional<wire::Action> action = {};
  };

  void ask_for_turn();
  void approve(const wire::ActionResult& state);
  void finish(const client::Completion& completion);

  World& world_;
  RovingOperator operator_;
  RovingOperator granter_;
  std::deque<Wanted> queue_;
};

}  // namespace steward::sim
