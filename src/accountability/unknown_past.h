// The graph of a cluster that was started late knows nothing of the time before. In a catalogue of
// such a graph, the first item stands for that time. It is a gate, so no client's update can pass
// for it, and its name says in which epoch the graph was started.
#pragma once

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

#include "accountability/catalogue.h"

namespace steward::accountability {

inline constexpr std::string_view kUnknownPast = "unknown=before-epoch-";

inline std::string name_of_unknown_past(std::uint32_t start_epoch) {
  return std::string(kUnknownPast) + std::to_string(start_epoch);
}

// It is 0 if the catalogue has no such item.
inline std::uint32_t start_epoch_of(const Catalogue& catalogue) {
  if (catalogue.origin != Origin::kCluster || catalogue.items.empty()) return 0;
  const Item& first = catalogue.items.front();
  if (!first.name.starts_with(kUnknownPast) || !catalogue.graph.at(first.own).is_gate()) return 0;
  std::uint32_t epoch = 0;
  const std::string_view digits = std::string_view(first.name).substr(kUnknownPast.size());
  std::from_chars(digits.begin(), digits.end(), epoch);
  return epoch;
}

}  // namespace steward::accountability
