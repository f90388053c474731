// What a gateway needs from its host environment, which is either Asio or the simulator. One thread
// calls it and runs all its tasks, and no task runs from within one of these calls.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/time.h"

namespace steward::gateway {

using Instant = std::chrono::steady_clock::time_point;

class Host {
 public:
  using Task = std::function<void()>;
  // Releasing or replacing a timer cancels its task. The task itself may do that too.
  using Timer = std::shared_ptr<void>;

  virtual ~Host() = default;

  virtual Instant now() const = 0;
  virtual UnixMs wall_clock() const = 0;
  virtual std::uint64_t random() = 0;

  virtual void post(Task task) = 0;
  [[nodiscard]] virtual Timer after(Duration delay, Task task) = 0;
  // Hashing is too slow for this thread. `done` gets the hash that fits, or else an empty one.
  virtual void find_hash(Bytes password, std::vector<Bytes> hashes,
                         std::function<void(const Bytes&)> done) = 0;
};

// Returns a callback that does nothing once `owner` is gone, and keeps it alive while it runs.
template <class Owner, class Callback>
auto while_alive(Owner* owner, Callback callback) {
  return [weak = owner->weak_from_this(),
          call = std::move(callback)](auto&&... given) mutable -> void {
    if (const auto alive = weak.lock()) call(std::forward<decltype(given)>(given)...);
  };
}

}  // namespace steward::gateway
