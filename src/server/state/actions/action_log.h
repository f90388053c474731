// The log of all that operators have done, which nothing trims
// (docs/protocols/approvals.md#the-log). It lies in pages of the replicated state. Not thread-safe.
#pragma once

#include <cstdint>

#include "server/state/page_set.h"
#include "wire/action.pb.h"

namespace steward::state {

// An entry for these signed bytes.
wire::LogEntry entry_about(wire::EntryKind kind, BytesView content, BytesView words);

class ActionLog {
 public:
  // `pages` outlive it.
  explicit ActionLog(PageSet& pages) : pages_(pages) {}

  void append(wire::LogEntry entry);  // It gives the entry its number.
  // Pages count from 1. Any other number selects the last one.
  wire::LogPage page(std::uint64_t number);
  std::uint64_t entries() const {
    return last_.entries().empty() ? 0 : last_.entries().rbegin()->number();
  }

  bool load();

 private:
  PageSet& pages_;
  wire::LogPage last_;
};

}  // namespace steward::state
