// Keeps an executor from answering reads while its state may lack writes that its site has
// acknowledged and lost (docs/protocols/trusted-nodes.md). Not thread-safe.
#pragma once

#include <optional>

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
  void on_position(const wire::NodePosition& position) {
    has_stopped_ |= position.reads() == wire::READS_STOPPED;
    if (position.delivered() < furthest_) return;
    furthest_ = position.delivered();
    if (position.reads() == wire::READS_OUTDATED) floor_.reset();
    if (position.reads() == wire::READS_ALLOWED && !floor_) floor_ = position.delivered();
  }

  bool is_open(Sequence executed) const { return !has_stopped_ && floor_ && executed >= *floor_; }

 private:
  std::optional<Sequence> floor_;
  Sequence furthest_ = 0;
  bool has_stopped_ = false;  // It stays so until the executor restarts.
};

}  // namespace steward::delivery
