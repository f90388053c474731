// Keeps a server from voting while it may have lost state (docs/protocols/state-loss.md). It runs
// the Readmission protocol, withholds the messages that speak for this server, and attaches the
// incarnation to each promise.
//
// A call that returns Actions has not performed them. The owner first tells its core what has
// changed, and then calls `perform`. Not thread-safe.
#pragma once

#include <optional>
#include <vector>

#include "server/ordering/epoch_config.h"
#include "server/ordering/recovery/readmission.h"
#include "server/ordering/recovery/start_wait.h"
#include "server/step/outbox.h"
#include "server/step/store_layout.h"

namespace steward::ordering {

class VotingGate {
 public:
  using Actions = Readmission::Actions;
  using Standing = Readmission::Standing;
  // A server asks its site for one round trip, unless too few peers answer.
  static constexpr std::size_t kMaxWithheld = 1024;

  // All references but `stored` outlive this object.
  VotingGate(const EpochConfig& epoch, const step::layout::Stored& stored,
             Confirmation confirmation, StartWait& start_wait, step::Outbox& box);

  bool voting() const { return readmission_.voting(); }
  bool is_recovering() const { return readmission_.state() == Readmission::State::kLearning; }
  bool has_lost_state() const { return readmission_.has_lost_state(); }
  bool is_outvoted() const { return readmission_.is_outvoted(); }
  std::uint64_t memory_since() const { return readmission_.life().since(); }
  std::map<ServerIndex, agreement::Birth> births() const { return readmission_.births(); }
  bool has_asked_for(const Readmission::Reach& reach) const {
    return readmission_.asked().covers(reach);
  }
  bool is_granted(const Readmission::Reach& reach) const { return readmission_.granted(reach); }

  [[nodiscard]] Actions start();
  [[nodiscard]] Actions on_timer();  // TimerClass::kIntroduce
  [[nodiscard]] Actions receive(ServerId from, const verify::Introduced& in, const Standing& now);
  // Checks the incarnation with which a promise came. `is_current` becomes false for an old one.
  [[nodiscard]] Actions on_promise(ServerId from, const std::optional<wire::Life>& life,
                                   bool& is_current);
  // A view change shows when the memory of these servers began, perhaps of this one too.
  [[nodiscard]] Actions on_births(const std::map<ServerIndex, agreement::Birth>& births,
                                  const Standing& now);
  [[nodiscard]] Actions observe(const Standing& now);
  [[nodiscard]] Actions extend(const Readmission::Reach& reach);
  [[nodiscard]] Actions declare_gone(const wire::GoneRequest& statement);
  void perform(const Actions& actions);

  void release_withheld();
  void drop_withheld() { withheld_.clear(); }
  void finish_step();
  // Must follow every write and send of the step.
  void seal_output(bool may_promise);

  void add_status(wire::StatusReply& reply) const;
  void check_invariants() const;

 private:
  void withhold();

  const EpochConfig& epoch_;
  StartWait& start_wait_;
  step::Outbox& box_;
  Readmission readmission_;
  std::vector<step::Outgoing> withheld_;
};

}  // namespace steward::ordering
