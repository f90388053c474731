// Bounds the bytes that a leader has in flight, and those that the log holds since the last
// checkpoint (docs/protocols/clients.md#windows). Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>

#include "protocol/site/update_window.h"
#include "steward/cluster_config.h"
#include "wire/batch.h"
#include "wire/client.pb.h"

namespace steward::ordering {

site::UpdateWindow make_update_window(const ClusterConfig& config);

class FlowControl {
 public:
  static constexpr std::size_t kMaxLogBytes = 16 << 20;  // for each wire::window_scale

  // `window` outlives this object.
  FlowControl(const ClusterConfig& config, site::UpdateWindow& window);

  void on_ordered(Sequence sequence, const wire::Batch& batch);
  // The owner calls this periodically while something waits to be ordered.
  void on_waited(Duration time);

  // A full log closes the shared window, and empty batches have to lead to the next checkpoint.
  bool is_log_full() const { return log_bytes_ >= max_log_bytes_; }
  Duration waited_since_batch() const { return waited_; }
  void add_status(wire::StatusReply& reply) const;
  void check_invariants() const;

 private:
  const Sequence checkpoint_interval_;
  const std::size_t max_log_bytes_;
  site::UpdateWindow& window_;
  std::size_t log_bytes_ = 0;
  std::uint64_t ordered_bytes_ = 0;
  Duration waited_{0};
};

}  // namespace steward::ordering
