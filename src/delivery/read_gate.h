// Keeps an executor from answering reads while its state may lack writes that its site has
// acknowledged and lost (docs/protocols/trusted-nodes.md). Not thread-safe.
#pragma once

#include <optional>
#include <set>

#include "common/ids.h"
#include "wire/trusted.pb.h"

namespace steward::delivery {

class ReadGate {
 public:
  // An empty executor cannot know what it has missed.
  void start(Sequence executed) {
    floor_ = executed == 0 ? std::nullopt : std::optional<Sequence>(0);
  }

  // A node that lags may not have heard of a loss, or may speak of one that has been overcome.
  void on_position(ServerIndex node, const wire::NodePosition& position) {
    has_stopped_ |= position.reads() == wire::READS_STOPPED;
    if (position.delivered() < furthest_) return;
    furthest_ = position.delivered();
    if (position.reads() == wire::READS_OUTDATED) {
      floor_.reset();
      lost_at_ = position.delivered();
      knowing_.insert(node);
    }
    if (position.reads() != wire::READS_ALLOWED || floor_) return;
    // A node that is cut off stands at the same position without having heard of the loss.
    if (!knowing_.empty() && !knowing_.contains(node) && position.delivered() == lost_at_) return;
    floor_ = position.delivered();
    knowing_.clear();
  }

  bool is_open(Sequence executed) const { return !has_stopped_ && floor_ && executed >= *floor_; }

 private:
  std::optional<Sequence> floor_;
  Sequence furthest_ = 0;
  Sequence lost_at_ = 0;           // the position at which a loss was last announced
  std::set<ServerIndex> knowing_;  // the nodes that have announced the current loss
  bool has_stopped_ = false;       // It stays so until the executor restarts.
};

}  // namespace steward::delivery
