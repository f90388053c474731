// Converts plain structs to the states of a search, and handles small sets of numbers.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <string>
#include <type_traits>

#include "../search.h"

namespace steward::schedules::state_loss {

template <class Plain>
using Words = std::array<Id, sizeof(Plain) / sizeof(Id)>;

template <class Plain>
State pack(const Plain& plain) {
  static_assert(std::has_unique_object_representations_v<Plain>, "Padding would divide states.");
  const auto words = std::bit_cast<Words<Plain>>(plain);
  return {words.begin(), words.end()};
}

template <class Plain>
Plain unpack(const State& state) {
  Words<Plain> words{};
  std::ranges::copy(state, words.begin());
  return std::bit_cast<Plain>(words);
}

// A move says who does what. The meaning of `number` depends on the action.
template <class Action>
struct Step {
  Action action;
  unsigned who = 0;
  unsigned number = 0;

  static Step of(Move move) {
    return {static_cast<Action>(move >> 16), move >> 8 & 0xff, move & 0xff};
  }
  Move move() const { return static_cast<Move>(action) << 16 | who << 8 | number; }
};

using Set = std::uint8_t;  // Each bit stands for a site or a member.

constexpr Set only(unsigned member) { return static_cast<Set>(1U << member); }
constexpr Set all_below(unsigned end) { return static_cast<Set>((1U << end) - 1); }
constexpr bool has(unsigned set, unsigned member) { return (set >> member & 1) != 0; }
constexpr unsigned size_of(unsigned set) { return static_cast<unsigned>(std::popcount(set)); }

// Lets a loop visit the members of a set in their order.
class Members {
 public:
  explicit constexpr Members(unsigned set) : rest_(set) {}

  Members begin() const { return *this; }
  static Members end() { return Members(0); }
  bool operator==(const Members&) const = default;
  unsigned operator*() const { return static_cast<unsigned>(std::countr_zero(rest_)); }
  void operator++() { rest_ &= rest_ - 1; }

 private:
  unsigned rest_;
};

inline std::string list(unsigned set) {
  std::string text;
  for (const unsigned member : Members(set)) {
    text += (text.empty() ? "" : ", ") + std::to_string(member);
  }
  return text;
}

}  // namespace steward::schedules::state_loss
