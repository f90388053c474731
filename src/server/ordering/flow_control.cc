#include "server/ordering/flow_control.h"

#include <algorithm>

#include "common/check.h"
#include "server/ordering/counters.h"
#include "wire/bulk.h"
#include "wire/status_counters.h"

namespace steward::ordering {
namespace {

std::size_t window_bytes(const ClusterConfig& config) {
  constexpr std::size_t kLeast = 512 << 10;
  constexpr std::size_t kUnknown = 2 << 20;
  const std::uint64_t bits_per_s = wire::BulkTimes(config).rate();
  if (bits_per_s == 0) return kUnknown;
  const auto way_ms = static_cast<std::uint64_t>((6 * longest_latency(config) + 100ms) / 1ms);
  return std::clamp<std::size_t>(bits_per_s / 8000 * way_ms, kLeast, wire::BulkTimes::kMostBytes);
}

}  // namespace

site::UpdateWindow make_update_window(const ClusterConfig& config) {
  return {window_bytes(config), wire::longest_hold(config)};
}

void FlowControl::on_ordered(Sequence sequence, const wire::Batch& batch) {
  const bool is_checkpoint = sequence % checkpoint_interval_ == 0;
  log_bytes_ = is_checkpoint ? 0 : log_bytes_ + batch.encoded.size();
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
}

void FlowControl::check_invariants() const {
  STEWARD_CHECK(window_.is_shared_closed() == is_log_full());
}

}  // namespace steward::ordering
