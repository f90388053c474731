// Links run ahead of each other. This keeps a site from ordering the wide-area votes that its core
// could not use yet, and releases them if they block progress (docs/protocols/sites.md#links).
// Not thread-safe.
#pragma once

#include <cstdint>
#include <utility>

#include "common/quorum.h"
#include "protocol/site/event_queue.h"
#include "protocol/site/logical_machine.h"

namespace steward::ordering {

class EarlyVotes {
 public:
  // Both references outlive this object. `queue` asks it from now on, so it cannot be copied.
  EarlyVotes(Duration view_change, Quorums sites, const site::LogicalMachine& machine,
             site::EventQueue& queue);
  EarlyVotes(const EarlyVotes&) = delete;
  EarlyVotes& operator=(const EarlyVotes&) = delete;

  // The owner calls this periodically while the queue holds anything.
  void on_waited(Duration time);
  void check_invariants() const;

 private:
  bool is_ready(const wire::SiteData& data) const;

  const Duration longest_wait_;
  const Quorums sites_;
  const site::LogicalMachine& machine_;
  site::EventQueue& queue_;
  std::pair<View, Sequence> position_;  // of the wide core
  Duration waited_{0};                  // at that position
  bool is_stuck_ = false;
  std::uint32_t waits_for_view_ = 0;  // So many have ended since the installed view last changed.
};

}  // namespace steward::ordering
