#include "server/ordering/flow_control.h"

#include "common/check.h"
#include "server/ordering/counters.h"
#include "wire/bulk.h"
#include "wire/status_counters.h"
#include "wire/windows.h"

namespace steward::ordering {

site::UpdateWindow make_update_window(const ClusterConfig& config) {
  return {wire::leader_window_bytes(config), wire::longest_hold(config)};
}

FlowControl::FlowControl(const ClusterConfig& config, site::UpdateWindow& window)
    : checkpoint_interval_(config.ordering.checkpoint_interval),
      max_log_bytes_(wire::window_scale(config) * kMaxLogBytes),
      window_(window) {}

void FlowControl::on_ordered(Sequence sequence, const wire::Batch& batch) {
  const bool is_checkpoint = sequence % checkpoint_interval_ == 0;
  log_bytes_ = is_checkpoint ? 0 : log_bytes_ + batch.encoded.size();
  ordered_bytes_ += batch.encoded.size();
  window_.close_shared(is_log_full());
  waited_ = Duration(0);
}

void FlowControl::on_waited(Duration time) {
  window_.pass(time);
  waited_ += time;
}

void FlowControl::add_status(wire::StatusReply& reply) const {
  wire::add_counter(reply, counters::kLog, log_bytes_);
  wire::add_counter(reply, counters::kInFlight, window_.shared_bytes());
  wire::add_counter(reply, wire::counters::kOrderedBytes, ordered_bytes_);
  // Brakes and throttles hold updates back too, but leave the window empty.
  const bool is_full = window_.shared_bytes() >= window_.most_shared_bytes() / 4 * 3;
  wire::add_counter(reply, wire::counters::kWindowHolds, is_full && window_.holds_back() ? 1 : 0);
}

void FlowControl::check_invariants() const {
  STEWARD_CHECK(window_.is_shared_closed() == is_log_full());
}

}  // namespace steward::ordering
