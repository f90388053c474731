#include "sim/faults/fault_family.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

namespace steward::sim {
namespace {

std::vector<FaultFamily> families_for(const ClusterConfig& config, const FaultKinds& allowed) {
  using Kinds = FaultKinds;
  const auto family = [&](std::string name, std::initializer_list<bool Kinds::*> members) {
    FaultFamily result{std::move(name), kNoFaults};
    for (const auto kind : members) result.kinds.*kind = allowed.*kind;
    return result;
  };
  std::vector<FaultFamily> families = {
      family("crashes", {&Kinds::crashes, &Kinds::restart_loops, &Kinds::storms}),
      family("partitions", {&Kinds::partitions, &Kinds::cuts}),
      family("a bad network",
             {&Kinds::loss, &Kinds::delay, &Kinds::duplication, &Kinds::corruption}),
  };
  // The other families strike single servers, which a site must be able to spare.
  const auto has_spare = [](const SiteConfig& site) { return site.faults > 0; };
  if (std::ranges::none_of(config.sites, has_spare)) return families;
  families.push_back(family("bad disks", {&Kinds::failing_disks, &Kinds::lost_disks, &Kinds::rot}));
  families.push_back(family("slow machines", {&Kinds::pauses, &Kinds::slow_cpus, &Kinds::slow_disks,
                                              &Kinds::slow_links, &Kinds::clocks}));
  // Ambushes have the most variants, so they get three shares of the runs.
  families.insert(families.end(), 3, family("ambushes", {&Kinds::ambushes}));
  return families;
}

}  // namespace

FaultFamily draw_fault_family(const ClusterConfig& config, const FaultKinds& allowed,
                              const std::vector<std::string>& forced, Random random) {
  const std::vector<FaultFamily> families = families_for(config, allowed);
  const auto named = std::ranges::find_first_of(families, forced, {}, &FaultFamily::name);
  return named != families.end() ? *named : families[random.below(families.size())];
}

}  // namespace steward::sim
