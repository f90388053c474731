// Bounds the bytes that a leader has in flight, and those that the log holds since the last
// checkpoint (docs/protocols/clients.md#large-messages). Not thread-safe.
#pragma once

#include <cstddef>

#include "protocol/site/update_window.h"
#include "steward/cluster_config.h"
#include "wire/batch.h"
#include "wire/client.pb.h"

namespace steward::ordering {

// The window keeps the slowest link busy during an update's round trip, and is not much larger.
site::UpdateWindow make_update_window(const ClusterConfig& config);

class FlowControl {
 public:
  static constexpr std::size_t kMaxLogBytes = 16 << 20;

  // `window` outlives this object.
  FlowControl(const ClusterConfig& config, site::UpdateWindow& window)
      : checkpoint_interval_(config.ordering.checkpoint_interval), window_(window) {}

  void on_ordered(Sequence sequence, const wire::Batch& batch);
  // The owner calls this periodically while something waits to be ordered.
  void on_waited(Duration time);

  // A full log closes the shared window, and empty batches have to lead to the next checkpoint.
  bool is_log_full() const { return log_bytes_ >= kMaxLogBytes; }
  Duration waited_since_batch() const { return waited_; }
  void add_status(wire::StatusReply& reply) const;
  void check_invariants() const;

 private:
  const Sequence checkpoint_interval_;
  site::UpdateWindow& window_;
  std::size_t log_bytes_ = 0;
  Duration waited_{0};
};

}  // namespace steward::ordering
