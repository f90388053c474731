// A group of real agreement cores, as a system whose schedules can be searched.
//
// Messages travel in rounds: each peer handles all that is in flight to it, and what it sends
// arrives in the next round. A state holds the number of each peer, then the set of peers that are
// cut off, and then the numbers of the letters in flight. A set has one bit for each place.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core_steps.h"
#include "search.h"

namespace steward::schedules {

class CoreGroup final : public System {
 public:
  explicit CoreGroup(const CoreBounds& bounds);

  State initial() override;
  std::vector<Move> free_moves(const State& state) override;
  std::vector<Move> faults(const State& state) override;
  std::optional<State> apply(const State& state, Move move) override;
  void check(const State& state) override;
  std::string describe_move(const State& before, Move move) const override;
  std::string describe_state(const State& state) const override;

  // Returns the bits of CorePremise that correct peers have reached within the bounds.
  unsigned reached() const { return reached_; }

 private:
  const HostState& host(const State& state, unsigned place) const {
    return *steps_.peer(state[place]).host;
  }
  const agreement::Progress& progress(const State& state, unsigned place) const {
    return steps_.peer(state[place]).progress;
  }
  bool is_quiet(const State& state) const { return state.size() == places_ + 1; }
  State without_letters(const State& state) const { return state.substr(0, places_ + 1); }

  State after(const State& state, Move move);
  State round(const State& state, Move move);
  bool arrives(const CoreLetter& letter, unsigned place, unsigned cut, Move move) const;
  State give(State state, unsigned peers, const State& input);
  void run_call(State& state, unsigned place);
  State lose_disk(const State& state, unsigned loser);

  void check_agreement(const State& state) const;
  void check_quorum_reads(const State& state) const;
  bool has_conflicting_votes(const State& state) const;
  void check_nobody_is_alone(State state, unsigned cut);
  void check_recovery(State state);
  State order_up_to(State state, Sequence target, unsigned cut);
  Sequence least_executed(const State& state) const;

  const CoreBounds bounds_;
  const unsigned places_;
  const unsigned everybody_;
  const std::vector<Move> constant_faults_;
  CoreSteps steps_;
  State call_;
  unsigned reached_ = 0;
  unsigned reached_by_move_ = 0;
};

}  // namespace steward::schedules
