// An opt-in interface for a service that has deadlines (docs/protocols/time-and-scripts.md).
#pragma once

#include <cstddef>
#include <optional>

#include "common/time.h"

namespace steward {

// It is part of Feature::kExpiry.
inline constexpr std::size_t kRemovedEachBatch = 1024;

class Timed {
 public:
  virtual ~Timed() = default;

  // Called between updates. The service keeps the latest time as part of its state.
  virtual void advance_time(UnixMs now) = 0;
  // Called after each batch. It removes a part of what has expired, which is bounded by
  // kRemovedEachBatch and a multiple of what the batch has added.
  virtual void remove_expired() = 0;

  // Servers ask after every step, so it has to be cheap.
  virtual bool has_deadlines() const = 0;
  // The first time later than `after` at which something expires. What has expired counts until it
  // is removed.
  virtual std::optional<UnixMs> next_expiry(UnixMs after) const = 0;
  // Whether deleted data is left for remove_expired() to free. has_deadlines() is then true too.
  virtual bool has_garbage() const { return false; }
};

}  // namespace steward
