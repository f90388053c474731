// Estimates how many bytes a link delivers within its least round trip and a fixed time in queues.
#pragma once

#include <cstddef>

#include "common/time.h"
#include "net/bodies/body_exchange.h"

namespace steward::bodies {

class DelayWindow {
 public:
  DelayWindow(Duration queueing, const Options& options);

  // A transfer has ended after `delay`. When it began, `bytes` were in flight, including its own.
  void add_sample(Duration now, std::size_t bytes, Duration delay);

  std::size_t bytes() const { return bytes_; }
  Duration target() const { return least_ + queueing_; }
  // The delay of the last sample, or 0 if there was none in the last ten seconds.
  Duration recent_delay(Duration now) const;

 private:
  const Duration queueing_;
  const Duration max_least_;
  Duration least_;
  std::size_t bytes_;
  Duration last_delay_{0};
  Duration sampled_at_{0};
};

}  // namespace steward::bodies
