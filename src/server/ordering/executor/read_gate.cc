#include "server/ordering/executor/read_gate.h"

#include <algorithm>

namespace steward::delivery {

void ReadGate::on_position(ServerIndex node, const wire::NodePosition& position) {
  furthest_ = std::max(furthest_, position.delivered());
  has_stopped_ |= position.reads() == wire::READS_STOPPED;
  if (position.reads() == wire::READS_OUTDATED) on_outdated(node, position.delivered());
  if (position.reads() == wire::READS_ALLOWED) on_allowed(node, position.delivered());
}

// A node that lags may speak of a loss that has been overcome. A majority is always believed.
void ReadGate::on_outdated(ServerIndex node, Sequence delivered) {
  outdated_.insert(node);
  if (delivered < furthest_ && outdated_.size() < majority_) return;
  floor_.reset();
  lost_at_ = furthest_;
  knowing_.insert(node);
  denying_.clear();
}

// A node that lags or is cut off may not have heard of the loss.
void ReadGate::on_allowed(ServerIndex node, Sequence delivered) {
  outdated_.erase(node);
  const bool knows = knowing_.empty() || knowing_.contains(node);
  const bool is_beyond = delivered > lost_at_;
  const bool is_outvoted = outdated_.size() >= majority_ && !(knows && is_beyond);
  if (floor_ || delivered < furthest_ || is_outvoted) return;
  denying_.insert(node);
  if (!knows && !is_beyond && denying_.size() < majority_) return;
  floor_ = delivered;
  knowing_.clear();
  denying_.clear();
}

}  // namespace steward::delivery
