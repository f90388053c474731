// SpareEvents lets votes and acknowledgements that decide nothing wait for a batch that the site
// orders anyway (docs/protocols/sites.md#when-a-batch-begins).
//
// Each server runs it on its own clock. It is not replicated state, and is not thread-safe.
#pragma once

#include "common/time.h"
#include "protocol/site/event_queue.h"
#include "protocol/site/logical_machine.h"
#include "server/step/outbox.h"
#include "server/step/timer.h"
#include "steward/cluster_config.h"

namespace steward::ordering {

// A correct leader postpones a spare event by at most this time.
Duration spare_event_wait(const TimeoutConfig& timeouts);

class SpareEvents {
 public:
  // All references outlive this object. `queue` asks it from now on, so it cannot be copied.
  SpareEvents(const ClusterConfig& config, const site::LogicalMachine& machine,
              site::EventQueue& queue, step::Outbox& box);
  SpareEvents(const SpareEvents&) = delete;
  SpareEvents& operator=(const SpareEvents&) = delete;

  // The leader asks this while spare events wait, and nothing else would begin a batch. If they go
  // on waiting, a timer gives it another step.
  bool postpones();
  void on_batch() { has_begun_to_wait_ = false; }
  void on_timer() { timer_.on_fired(); }

  // Returns how much longer this timer runs, because its acknowledgement may be waiting here.
  Duration extension_of(step::TimerName timer) const;

 private:
  bool is_spare(const wire::SiteData& data) const;

  const ClusterConfig& config_;
  const site::LogicalMachine& machine_;
  const site::EventQueue& queue_;
  step::Timer timer_;
  bool has_begun_to_wait_ = false;
};

}  // namespace steward::ordering
