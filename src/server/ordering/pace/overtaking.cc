#include "server/ordering/pace/overtaking.h"

namespace steward::ordering {

bool Overtaking::on_ordered(std::size_t events, std::size_t bytes,
                            const std::vector<site::UpdateKey>& updates) {
  ++batches_;
  const std::uint64_t last_turn = turns_ + most_turns_;
  for (const site::UpdateKey& update : updates) {
    if (turns_ == last_turn) break;
    if (served_.insert(update.client).second) continue;
    ++turns_;
    served_ = {update.client};
  }
  events_ += events;
  bytes_ += bytes;
  if (events_ < batch_events_ && bytes_ < batch_bytes_) return false;
  events_ = bytes_ = 0;
  return true;
}

}  // namespace steward::ordering
