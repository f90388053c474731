// What a server of the composable architecture does about large updates and batches
// (docs/protocols/large-messages.md), and about slow links (docs/protocols/overload.md).

#include <algorithm>

#include "agreement/progress_watch.h"
#include "agreement/status_exchange.h"
#include "common/probe.h"
#include "replica/composed_server.h"
#include "site/machine_timers.h"

namespace steward::replica {
namespace {

// Of a link that works: where a site is away bytes pile up, and do not move.
std::size_t bulk_on(const site::blink::Link& link) {
  if (link.failures() > 1) return 0;
  std::size_t bytes = 0;
  for (const site::blink::OutMessage& message : link.unacknowledged()) {
    if (message.bytes() >= wire::kBulkBytes) bytes += message.bytes();
  }
  return bytes;
}

// A timer of the logical machine expires when enough servers say so, and each may say so later.
// Neither of these two timers detects a crash.
Duration time_for_slowness(site::LmTimerId timer, const ClusterConfig& config, Duration extra) {
  if (timer == (site::kWideTimer | agreement::StatusExchange::kTimer)) return extra;
  if (timer != (site::kWideTimer | agreement::ProgressWatch::kLateTimer)) return Duration(0);
  // As within a site, the threshold grows from a quarter of the timeout to all of it.
  return std::min(extra, wide_view_change(config) * 3 / 4);
}

}  // namespace

Duration ComposedServer::time_for_bulk(step::TimerClass timer_class, std::uint64_t number) const {
  const wire::BulkTimes& times = transit_.times();
  const std::size_t expected = transit_.expected_bytes();
  if (timer_class == step::TimerClass::kCore) {
    using agreement::ProgressWatch;
    const bool patience = number == ProgressWatch::kTimer || number == ProgressWatch::kLateTimer;
    return times.within(patience ? expected : 0);
  }
  const auto site = static_cast<SiteId>(number);
  const site::LmTimerId kind = timer_class == step::TimerClass::kLogicalMachine ? number - site : 0;
  // Large messages do not delay the repeats of an expiry. Slow servers do, unless the timer
  // replaces a virtual link or the leader site.
  if (kind != 0 && has_said_expired(number)) {
    const bool replaces =
        kind == site::kLinkTimer || number == (site::kWideTimer | agreement::ProgressWatch::kTimer);
    return replaces ? Duration(0) : forwarder_.extra_delay();
  }
  if (timer_class == step::TimerClass::kRetransmit || kind == site::kLinkTimer) {
    return times.across(expected + bulk_on(machine_.links().at(site)));
  }
  if (kind != site::kWideTimer) return Duration(0);
  return times.across(expected) + time_for_slowness(number, config_, forwarder_.extra_delay());
}

// While no other site has acknowledged this site's messages, their votes are not overdue. A Status
// would queue behind those messages, and be answered with batches that this site has by then.
bool ComposedServer::holds_back_expiry(site::LmTimerId timer) const {
  if (timer != (site::kWideTimer | agreement::StatusExchange::kTimer)) return false;
  const bool all_wait = std::ranges::all_of(machine_.links(), [this](const auto& entry) {
    return bulk_on(entry.second) > 0 || forwarder_.is_overdue(entry.first);
  });
  if (all_wait) probe<"status waits for acknowledgements">();
  return all_wait;
}

bool ComposedServer::has_said_expired(site::LmTimerId timer) const {
  const auto said = expiries_.find(timer);
  return said != expiries_.end() && said->second.contains(self_.server) &&
         machine_.armed(timer, said->second.at(self_.server).generation);
}

// A large update crosses to the leader site, waits there for its turn, and crosses back.
Duration ComposedServer::late_after(const verify::CheckedUpdate& update) const {
  const Duration crossing = transit_.times().across(transit_.expected_bytes());
  const Duration soon = config_.timeouts.client_retry + crossing + forwarder_.extra_delay();
  if (update.encoded.size() < wire::kBulkBytes) return soon;
  return soon + wire::longest_hold(config_) + crossing;
}

// What is held back goes in the end, so the window alone does not bound a client that waits for
// nothing.
bool ComposedServer::has_too_much_under_way(const verify::CheckedUpdate& update) const {
  return update.encoded.size() > site::UpdateWindow::kOwnBytes &&
         machine_.pending_updates().bytes_of(update.client) > wire::BulkTimes::kMostBytes;
}

// Elsewhere a site orders only what is late already.
site::UpdateWindow* ComposedServer::window() {
  return machine_.leader_site() == self_.site ? &window_ : nullptr;
}

void ComposedServer::watch_window(Duration tick) {
  window_.pass(tick);
  window_.forget_if(
      [this](const site::UpdateKey& key) { return !queue_.knows(key) && !machine_.knows(key); });
  quiet_ += tick;
}

}  // namespace steward::replica
