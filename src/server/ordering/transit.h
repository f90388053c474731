// Estimates the large messages that are under way (docs/protocols/clients.md#large-messages), so
// that timeouts can be extended by their travel time. It also drops a copy while the first may
// still be travelling: within the site, and everywhere under the Steward protocol.
//
// To a core, that is a slow clock or a lost message, and its safety depends on neither. The class
// is not thread-safe.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "server/step/outbox.h"
#include "steward/cluster_config.h"
#include "wire/bulk.h"

namespace steward::ordering {

class Transit {
 public:
  // `box` outlives this.
  Transit(const ClusterConfig& config, step::Outbox& box)
      : times_(config), drops_copies_(config.wide == WideProtocol::kSteward), box_(box) {}

  const wire::BulkTimes& times() const { return times_; }

  // Last, with what a step has to say.
  void finish(step::Output& output);
  void on_timer();

  // This batch has just been committed, so it is on its way from the leader to all.
  void committed(const wire::Batch& batch);
  bool is_on_its_way(const wire::Batch& batch, SiteId to) const;

  // Where large updates were seen, more may be coming that nobody here knows of yet.
  void saw(std::size_t bytes);
  // The same holds for an event, which may be a batch of many small updates.
  void saw_event(std::size_t bytes);
  std::size_t expected_bytes() const { return now_ < expected_until_ ? expected_ : 0; }
  // At most so many of the expected bytes arrive until this many updates are complete, if those are
  // like the recent ones.
  std::size_t expected_bytes_for(std::size_t updates) const;

  // What a timeout that never grows lacks, in order to outlast the queues of recent updates.
  Duration time_for_queues(Duration timeout) const;

  // This timer has fired. True if it is to run for `more` first: once each time that it was set.
  bool draws_out(step::TimerId timer, Duration more);

 private:
  // False while the same may still be on its way there.
  bool departs(ServerId to, const crypto::Digest& what, std::size_t bytes);
  void drop_copies(step::Outgoing& outgoing);

  const wire::BulkTimes times_;
  const bool drops_copies_;
  step::Outbox& box_;
  Duration now_{0};  // runs only while something is under way
  bool timer_ = false;
  // By when it has arrived.
  std::map<std::pair<ServerId, crypto::Digest>, Duration> arrives_;
  std::map<ServerId, Duration> all_arrived_;
  std::size_t expected_ = 0;
  Duration expected_until_{0};
  std::size_t largest_update_ = 0;
  Duration largest_update_until_{0};  // by the clock of the steps
  Duration queues_until_{0};          // by the same clock
  std::optional<step::TimerChange> to_draw_out_;
  std::set<step::TimerId> drawn_out_;
};

}  // namespace steward::ordering
