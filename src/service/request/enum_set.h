// A set of the values of an enumeration that has at most 32, numbered from 0.
#pragma once

#include <concepts>
#include <cstdint>

namespace steward::kv {

template <class Enum>
class EnumSet {
 public:
  template <std::same_as<Enum>... Members>
  constexpr EnumSet(Members... members) : bits_((0U | ... | bit_of(members))) {}

  constexpr bool has(Enum member) const { return (bits_ & bit_of(member)) != 0; }
  constexpr void add(Enum member) { bits_ |= bit_of(member); }

 private:
  static constexpr std::uint32_t bit_of(Enum member) { return 1U << static_cast<unsigned>(member); }

  std::uint32_t bits_;
};

}  // namespace steward::kv
