#include "server/ordering/composed/spare_events.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "protocol/site/machine_timers.h"

namespace steward::ordering {

// The machine acknowledges a batch of spare votes at once, so this wait takes the place of its
// timer for acknowledgements.
Duration spare_event_wait(const TimeoutConfig& timeouts) {
  return std::min(timeouts.acknowledge, timeouts.view_change / 16);
}

SpareEvents::SpareEvents(const ClusterConfig& config, const site::LogicalMachine& machine,
                         site::EventQueue& queue, step::Outbox& box)
    : config_(config),
      machine_(machine),
      queue_(queue),
      timer_(step::TimerClass::kSpareEvents, box) {
  queue.spare_if([this](const wire::SiteData& data) { return is_spare(data); });
}

// The machine cannot consider `link_window`, because servers may differ in that setting.
bool SpareEvents::is_spare(const wire::SiteData& data) const {
  if (!machine_.decides_nothing(data)) return false;
  const auto is_ack = [](const wire::Leaf& leaf) { return leaf.type() == wire::LEAF_ACK; };
  const site::blink::Link& link = machine_.links().at(data.site());
  return link.unacknowledged().size() <= config_.ordering.link_window / 4 ||
         std::ranges::none_of(data.leaves(), is_ack);
}

bool SpareEvents::postpones() {
  if (!std::exchange(has_begun_to_wait_, true)) timer_.restart(spare_event_wait(config_.timeouts));
  if (timer_.is_running()) {
    probe<"spare events wait for the next batch">();
    return true;
  }
  probe<"spare events get a batch of their own">();
  return false;
}

Duration SpareEvents::extension_of(step::TimerName timer) const {
  const bool replaces_pair = timer.timer_class == step::TimerClass::kLogicalMachine &&
                             site::timer_kind(timer.number) == site::kLinkTimer;
  if (!replaces_pair && timer.timer_class != step::TimerClass::kRetransmit) return Duration(0);
  const bool is_acknowledged = queue_.has_spare_acknowledgement(static_cast<SiteId>(timer.number));
  return is_acknowledged ? spare_event_wait(config_.timeouts) : Duration(0);
}

}  // namespace steward::ordering
