// An exhaustive search over the schedules of a deterministic system.
//
// The search visits every state that a schedule with a limited number of faults can reach. It
// compares whole states, so a collision of hashes never merges two of them. It reports the failing
// schedule with the fewest faults, and among those the one with the fewest moves.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <optional>
#include <stdexcept>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace steward::schedules {

// A state is a short list of numbers. A Numbering turns its large parts into numbers.
using Id = char32_t;
using State = std::u32string;
// The system chooses what the number of a move means.
using Move = std::uint32_t;

// A system throws this when a property does not hold. The text says which one.
struct Violation : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// Gives equal numbers to exactly those things whose keys are equal. References stay valid.
template <class Thing>
class Numbering {
 public:
  Id number(std::string key, Thing thing) {
    const auto [at, is_new] = ids_.try_emplace(std::move(key), static_cast<Id>(things_.size()));
    if (is_new) things_.push_back(std::move(thing));
    return at->second;
  }
  const Thing& operator[](Id id) const { return things_[id]; }
  std::size_t size() const { return things_.size(); }

 private:
  std::unordered_map<std::string, Id> ids_;
  std::deque<Thing> things_;
};

class System {
 public:
  virtual ~System() = default;

  virtual State initial() = 0;
  // Lists the moves that cost nothing, and those that count as one fault each.
  virtual std::vector<Move> free_moves(const State& state) = 0;
  virtual std::vector<Move> faults(const State& state) = 0;
  // Returns the next state, or nothing if that is beyond the bounds. It may throw a Violation.
  virtual std::optional<State> apply(const State& state, Move move) = 0;
  // The search calls this once for each distinct state. It may throw a Violation.
  virtual void check(const State& state) = 0;
  // These put a failing schedule into words. They must not throw.
  virtual std::string describe_move(const State& before, Move move) const = 0;
  virtual std::string describe_state(const State& state) const = 0;
};

inline constexpr unsigned kAnyFaults = std::numeric_limits<unsigned>::max();

struct Limits {
  unsigned faults = kAnyFaults;
  // The search fails if it finds more states, so that it ends even if the system has no bound.
  std::size_t states = 10'000'000;
};

struct Outcome {
  std::size_t states = 0;
  // This is true if further faults would lead to no further state.
  bool is_closed = false;
  // This is empty if every schedule held. Otherwise it has the violation and its schedule.
  std::string failure;
};

// If the system aborts, the search prints the schedule to stderr before the program ends. Only one
// search may run at a time.
Outcome search(System& system, const Limits& limits);

}  // namespace steward::schedules
