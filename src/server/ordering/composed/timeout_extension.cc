#include "server/ordering/composed/timeout_extension.h"

#include <algorithm>

#include "common/probe.h"
#include "protocol/agreement/progress_watch.h"
#include "protocol/agreement/status_exchange.h"
#include "protocol/site/backlog.h"
#include "protocol/site/machine_timers.h"

namespace steward::ordering {
namespace {

constexpr site::LmTimerId kWideStatusTimer = site::kWideTimer | agreement::StatusExchange::kTimer;

// Each server may vote for an expiry later than the others. Neither of these two timers detects a
// crash.
Duration time_for_slowness(site::LmTimerId timer, const ClusterConfig& config, Duration extra) {
  if (timer == kWideStatusTimer) return extra;
  if (timer != (site::kWideTimer | agreement::ProgressWatch::kLateTimer)) return Duration(0);
  // As within a site, the threshold grows from a quarter of the timeout to all of it.
  return std::min(extra, wide_view_change(config) * 3 / 4);
}

// An answer to a backlog has up to 1 MiB, and shares its link with the state.
Duration time_for_answer(const wire::BulkTimes& times) {
  constexpr std::uint64_t kBits = std::uint64_t{8} * (2U << 20U);
  const std::uint64_t rate = wire::rate_or_fallback(times.rate());
  return std::min<Duration>(Duration(kBits * 1'000'000 / rate), 15s);
}

}  // namespace

Duration extension_of(step::TimerName timer, const ClusterConfig& config, const Transit& transit,
                      const SiteSender& sender, const TimeoutVotes& votes) {
  using agreement::ProgressWatch;
  const auto [timer_class, number] = timer;
  const wire::BulkTimes& times = transit.times();
  const std::size_t expected = transit.expected_bytes();
  if (timer_class == step::TimerClass::kCore) {
    const bool judges_leader =
        number == ProgressWatch::kTimer || number == ProgressWatch::kLateTimer;
    return wire::BulkTimes::within(judges_leader ? expected : 0);
  }
  const auto site = static_cast<SiteId>(number);
  const site::LmTimerId kind = timer_class == step::TimerClass::kLogicalMachine ? number - site : 0;
  // Large messages do not delay the repeats of a vote. Slow servers do, unless the timer replaces
  // a virtual link or the leader site.
  if (kind != 0 && votes.has_voted(number)) {
    const bool replaces =
        kind == site::kLinkTimer || number == (site::kWideTimer | ProgressWatch::kTimer);
    return replaces ? Duration(0) : sender.extra_delay();
  }
  if (timer_class == step::TimerClass::kRetransmit || kind == site::kLinkTimer) {
    return times.across(expected + sender.large_bytes_to(site));
  }
  if (kind == site::kBacklogTimer) return time_for_answer(times) / site::Backlog::kFirstPatience;
  if (kind != site::kWideTimer) return Duration(0);
  return times.across(expected) + time_for_slowness(number, config, sender.extra_delay());
}

bool starts_again(step::TimerName timer, SiteSender& sender, const TimeoutVotes& votes) {
  const auto [timer_class, number] = timer;
  const bool is_of_link = timer_class == step::TimerClass::kLogicalMachine &&
                          site::timer_kind(number) == site::kLinkTimer;
  if (!is_of_link || votes.has_voted(number)) return false;
  if (!sender.has_drained_enough(static_cast<SiteId>(number))) return false;
  probe<"link keeps its pair while it drains a long queue">();
  return true;
}

// While no other site has acknowledged this site's messages, their votes are not overdue. A Status
// would queue behind those messages, and be answered with batches that this site has by then.
bool waits_for_links(site::LmTimerId timer, SiteSender& sender) {
  if (timer != kWideStatusTimer || !sender.are_all_links_busy()) return false;
  probe<"status waits for acknowledgements">();
  return true;
}

}  // namespace steward::ordering
