#include "runtime/intake.h"

namespace steward::runtime {
namespace {

// What a small message costs beyond its bytes, roughly.
constexpr std::size_t kOverhead = 1 << 10;

}  // namespace

Intake::Ticket Intake::admit(const Bytes& source, std::size_t frame_bytes) {
  const std::size_t bytes = frame_bytes + kOverhead;
  {
    const std::lock_guard lock(mutex_);
    const auto known = waiting_.find(source);
    const std::size_t has = known == waiting_.end() ? 0 : known->second;
    if (has > 0 && has + bytes > max_bytes_) return nullptr;
    if (total_ + bytes + has + bytes > max_total_) return nullptr;
    total_ += bytes;
    waiting_[source] += bytes;
  }
  return {this, [this, source, bytes](const void*) {
            const std::lock_guard lock(mutex_);
            const auto waiting = waiting_.find(source);
            waiting->second -= bytes;
            total_ -= bytes;
            if (waiting->second == 0) waiting_.erase(waiting);
          }};
}

std::size_t Intake::bytes_of(const Bytes& source) {
  const std::lock_guard lock(mutex_);
  const auto known = waiting_.find(source);
  return known == waiting_.end() ? 0 : known->second;
}

}  // namespace steward::runtime
