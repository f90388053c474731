// An opt-in interface for a service whose cluster can start and stop the Accountability Graph
// (docs/protocols/graph.md#starting-and-stopping). Each epoch makes the service in the form that
// its configuration asks for, so the epoch's initial state may be in the other form.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "steward/state_machine.h"

namespace steward {

// Where a graph begins. Both numbers are 0 if it is as old as its cluster.
struct GraphStart {
  std::uint32_t epoch = 0;
  std::uint64_t update = 0;  // No earlier graph has used this number or a later one.
};

class ChangesAccountability {
 public:
  // It returns the pages of the initial state from `first` up to `end`, with keys relative to
  // `first`.
  using ReadPages = std::function<std::map<PageKey, Bytes>(PageKey first, PageKey end)>;

  // A whole state. Collections of records are numbered as in StateMachine::records_of_state.
  struct Converted {
    std::map<PageKey, Bytes> pages;
    // Each key is a new collection that begins as a copy of the old one in its value. All others
    // begin empty.
    std::map<std::size_t, std::size_t> records;
  };

  virtual ~ChangesAccountability() = default;

  // It returns the initial state in this service's form, or nullopt if it has that form already.
  // The result depends only on the pages and the epoch. It reads no records.
  virtual std::optional<Converted> convert(const ReadPages& read) const = 0;

  // It is meaningful only if the service keeps a graph.
  virtual GraphStart graph_start() const = 0;
};

}  // namespace steward
