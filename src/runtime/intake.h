// What others have sent and the server has not dealt with yet, in bytes and by who sent it. Whoever
// sends more than is dealt with is refused, and takes no room from the others. Thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include "common/bytes.h"

namespace steward::runtime {

class Intake {
 public:
  // Of `max_total` nobody gets more than it leaves free to the next one.
  explicit Intake(std::size_t max_bytes_per_source, std::size_t max_total = SIZE_MAX)
      : max_bytes_(max_bytes_per_source), max_total_(max_total) {}
  Intake(const Intake&) = delete;
  Intake& operator=(const Intake&) = delete;

  // Null when the source has too much waiting; one frame may while there is room at all. The frame
  // counts until the ticket is gone, which has to be before the intake is.
  using Ticket = std::shared_ptr<const void>;
  Ticket admit(const Bytes& source, std::size_t frame_bytes);
  std::size_t bytes() const { return total_; }
  std::size_t bytes_of(const Bytes& source);  // with 1 KiB for each frame

 private:
  const std::size_t max_bytes_;
  const std::size_t max_total_;
  std::atomic<std::size_t> total_ = 0;
  std::mutex mutex_;
  std::map<Bytes, std::size_t> waiting_;  // by source; none that has nothing waiting
};

}  // namespace steward::runtime
