#include "client/site_return.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace steward::client {

std::optional<Duration> SiteReturn::on_leaving(Duration retry) {
  if (std::exchange(is_away_, true)) return std::nullopt;
  steward::probe<"client sends an update to another site">();
  absences_ = std::min(absences_ + 1, kMaxAbsences);
  return retry * (1 << absences_);
}

std::optional<Duration> SiteReturn::on_timer(Duration retry, Servers& servers) {
  if (!std::exchange(is_away_, false)) {
    absences_ = 0;  // The site has served this client for the longest period.
    return std::nullopt;
  }
  steward::probe<"client returns to its own site">();
  servers.forgive_own_site();
  return retry * (1 << kMaxAbsences);
}

}  // namespace steward::client
