// Overtaking follows what a leader orders, to tell a leader that is saturated from one that is slow
// or unfair (docs/protocols/pace.md#the-local-leader). It is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include "common/bytes.h"
#include "protocol/site/application.h"

namespace steward::ordering {

class Overtaking {
 public:
  // A full batch has so many events or bytes. One batch counts for at most `most_turns`.
  Overtaking(std::size_t batch_events, std::size_t batch_bytes, std::uint64_t most_turns)
      : batch_events_(batch_events), batch_bytes_(batch_bytes), most_turns_(most_turns) {}

  // A batch had so many new events, with so many bytes, and these updates were among them. Returns
  // true each time that the new events have added up to a full batch.
  bool on_ordered(std::size_t events, std::size_t bytes,
                  const std::vector<site::UpdateKey>& updates);

  std::uint64_t batches() const { return batches_; }
  // A turn ends when a client is served for the second time in it. A correct leader serves every
  // queue that waits once in each turn.
  std::uint64_t turns() const { return turns_; }

 private:
  const std::size_t batch_events_;
  const std::size_t batch_bytes_;
  const std::uint64_t most_turns_;
  std::size_t events_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t batches_ = 0;
  std::uint64_t turns_ = 0;
  std::set<Bytes> served_;  // in this turn
};

}  // namespace steward::ordering
