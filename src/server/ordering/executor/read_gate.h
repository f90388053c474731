// Keeps an executor from answering reads while its state may lack writes that its site has
// acknowledged and lost (docs/protocols/trusted-nodes.md). Not thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "common/ids.h"
#include "wire/trusted.pb.h"

namespace steward::delivery {

class ReadGate {
 public:
  explicit ReadGate(std::size_t nodes) : majority_(nodes / 2 + 1) {}

  // An empty executor cannot know what it has missed.
  void start(Sequence executed) {
    floor_ = executed == 0 ? std::nullopt : std::optional<Sequence>(0);
  }

  void on_position(ServerIndex node, const wire::NodePosition& position);

  bool is_open(Sequence executed) const { return !has_stopped_ && floor_ && executed >= *floor_; }

 private:
  void on_outdated(ServerIndex node, Sequence delivered);
  void on_allowed(ServerIndex node, Sequence delivered);

  const std::size_t majority_;
  std::optional<Sequence> floor_;
  Sequence furthest_ = 0;
  Sequence lost_at_ = 0;            // the position at which a loss was last announced
  std::set<ServerIndex> outdated_;  // the nodes whose last word is that state was lost
  std::set<ServerIndex> knowing_;   // the nodes that have announced the current loss
  std::set<ServerIndex> denying_;   // the nodes that have allowed reads since it was last announced
  bool has_stopped_ = false;        // It stays so until the executor restarts.
};

}  // namespace steward::delivery
