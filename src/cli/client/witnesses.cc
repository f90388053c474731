#include "cli/client/witnesses.h"

#include <algorithm>
#include <vector>

namespace steward::cli {
namespace {

// The highest number that so many of them have reached; where they are fewer, the lowest.
std::uint64_t reached_by(std::vector<std::uint64_t> numbers, std::uint32_t so_many) {
  if (numbers.empty()) return 0;
  std::sort(numbers.rbegin(), numbers.rend());
  return numbers[std::min<std::size_t>(so_many, numbers.size()) - 1];
}

}  // namespace

bool include_correct(const ClusterConfig& config, const std::set<ServerId>& servers) {
  std::map<SiteId, std::uint32_t> count;
  for (const ServerId id : servers) ++count[id.site];
  const auto sites = std::count_if(count.begin(), count.end(), [&](const auto& one) {
    return one.second >= config.sites[one.first].quorums().one_correct();
  });
  return sites >= config.quorums().one_correct();
}

std::uint64_t reached(const ClusterConfig& config, const Statuses& statuses, SiteId site,
                      const Number& number) {
  std::vector<std::uint64_t> numbers;
  for (const auto& [id, status] : statuses) {
    if (id.site == site) numbers.push_back(number(status));
  }
  return reached_by(std::move(numbers), config.sites[site].quorums().one_correct());
}

std::uint64_t reached(const ClusterConfig& config, const Statuses& statuses, const Number& number) {
  std::vector<std::uint64_t> numbers;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    const bool any = std::any_of(statuses.begin(), statuses.end(),
                                 [site](const auto& one) { return one.first.site == site; });
    if (any) numbers.push_back(reached(config, statuses, site, number));
  }
  return reached_by(std::move(numbers), config.quorums().one_correct());
}

wire::SiteSilence site_silence(const ClusterConfig& config, const Statuses& statuses, SiteId site) {
  for (const wire::SiteSilence silence : {wire::SITE_LEARNS, wire::SITE_ASKS}) {
    const auto says = [&](const auto& one) {
      return one.first.site == site && one.second.site_silence() == silence;
    };
    const auto servers = std::count_if(statuses.begin(), statuses.end(), says);
    if (servers >= config.sites[site].quorums().one_correct()) return silence;
  }
  return wire::SITE_VOTES;
}

}  // namespace steward::cli
