#include "sim/checks/answer_bound.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "sim/exemptions.h"

namespace steward::sim {
namespace {

// This is longer than a user's pause, so a cluster under load orders something in every period.
constexpr Duration kServicePeriod = 3s;

}  // namespace

bool AnswerBound::is_served(SiteId site) const {
  const bool awaits = world_.disk_faults().awaits_readmission(site);
  if (world_.checker().agreed() == agreed_ || !exemptions::owes_fairness(awaits)) return false;
  const epochs::Epoch& epoch = world_.chain().current();
  const auto level = std::ranges::count_if(epoch.members(), [&](const epochs::Member& member) {
    Machine& host = world_.cluster().host(member.key);
    return member.id.site == site && host.running() && !host.is_corrupt() &&
           !host.is_trusted_node() && host.server().executed() >= agreed_;
  });
  return level > 0 && std::cmp_greater(level, epoch.config.sites[site].holders().faults);
}

bool AnswerBound::holds_for(const std::vector<SiteId>& sites) {
  const Duration now = world_.now();
  if (now < sampled_at_ + kServicePeriod) return true;
  for (const SiteId site : sites) {
    if (!is_served(site)) {
      served_since_.erase(site);
      continue;
    }
    const Duration served = served_since_.try_emplace(site, now).first->second;
    const std::optional<Duration> asked = world_.clients(site).waiting_since();
    if (!asked || now - std::max(*asked, served) <= bound_) continue;
    world_.checker().miss(
        Bound::kAnswer,
        fmt::format(
            "progress: a user of site {} has waited since {:.1f} s, although the cluster has been "
            "ordering and the site has been level for more than {:.0f} s",
            site, to_ms(*asked) / 1e3, to_ms(bound_) / 1e3));
    return false;
  }
  sampled_at_ = now;
  agreed_ = world_.checker().agreed();
  return true;
}

}  // namespace steward::sim
