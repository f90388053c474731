// The host environment of a simulated gateway. It outlives the gateway's restarts, and does not
// move.
#pragma once

#include <cstdint>
#include <deque>

#include "gateway/host.h"
#include "sim/cluster/wall_clocks.h"
#include "sim/event_queue.h"
#include "sim/random.h"

namespace steward::sim {

class VirtualHost final : public gateway::Host {
 public:
  VirtualHost(EventQueue& events, const WallClocks& clocks, Random random)
      : events_(events), clocks_(clocks), random_(random), clock_(random_.next()) {}

  gateway::Instant now() const override { return gateway::Instant(events_.now()); }
  UnixMs wall_clock() const override { return clocks_.skewed(clock_, events_.now()); }
  std::uint64_t random() override { return random_.next(); }
  void post(Task task) override;
  Timer after(Duration delay, Task task) override;
  // A real hash would take longer than the rest of a run. Here a password is the salt of its hash.
  void find_hash(Bytes password, std::vector<Bytes> hashes,
                 std::function<void(const Bytes&)> done) override;

  void post_after(Duration delay, Task task);
  // No task runs meanwhile, as after SIGSTOP. A later call replaces the time.
  void freeze_for(Duration time) { thaws_at_ = events_.now() + time; }
  bool is_frozen() const { return events_.now() < thaws_at_; }
  bool is_idle() const { return ready_.empty() && !is_frozen(); }

 private:
  void run_ready();

  EventQueue& events_;
  const WallClocks clocks_;
  Random random_;
  const std::uint64_t clock_;
  std::deque<Task> ready_;
  Duration thaws_at_{0};
};

}  // namespace steward::sim
