// Brake slows the heavy clients of the leader site by a quarter, so that the link to a site that
// catches up can carry the state as well (docs/protocols/catch-up.md#sharing-the-links). It
// measures the rate of updates for one second, and allows two thirds of it for the next three.
//
// Each server runs it on its own clock. It is not replicated state, and is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "common/time.h"
#include "protocol/site/update_window.h"
#include "server/step/outbox.h"
#include "server/step/timer.h"
#include "steward/cluster_config.h"

namespace steward::ordering {

// Returns the rate of the fastest link from this site, which no steady load can exceed. The result
// is 0 if the cluster file leaves the rate of one of those links open.
std::uint64_t fastest_link_bytes_per_s(const ClusterConfig& config, SiteId from);

class Brake {
 public:
  // Both references outlive this object. The rate of the links is 0 if it is not known.
  Brake(site::UpdateWindow& window, step::Outbox& box, std::uint64_t link_bytes_per_s = 0)
      : window_(window),
        box_(box),
        link_bytes_per_s_(link_bytes_per_s),
        timer_(step::TimerClass::kBrake, box) {}

  // The site has ordered new updates of these sizes.
  void on_ordered(const std::vector<std::size_t>& update_bytes);
  void on_timer() { timer_.on_fired(); }
  // A cycle that has begun runs to its end, whatever `is_needed` says.
  void finish_step(bool is_needed);

 private:
  site::UpdateWindow& window_;
  step::Outbox& box_;
  const std::uint64_t link_bytes_per_s_;
  step::Timer timer_;
  std::optional<Duration> began_;
  std::uint64_t measured_bytes_ = 0;
  std::uint64_t measured_before_ = 0;  // in the cycle just before this one
  std::uint64_t braked_bytes_ = 0;
};

}  // namespace steward::ordering
