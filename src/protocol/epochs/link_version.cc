#include "protocol/epochs/link_version.h"

#include <charconv>
#include <cstdint>
#include <string_view>

#include "common/probe.h"
#include "common/rules_field.h"

namespace steward::epochs {
namespace {

constexpr std::string_view kVersionComment = "# cluster version ";

Rules later_of(Rules one, Rules other) { return one.includes(other) ? one : other; }

Error unknown_version(Rules version) {
  return bad_input("the cluster has version " + std::to_string(version.number()) +
                   ", and this program knows those up to " + std::to_string(kNewestRules) +
                   ": install a newer release");
}

}  // namespace

// A stored link may have any comment, so a malformed one is ignored.
Rules version_after(const Epoch& now, const wire::Configuration& next) {
  const std::string& file = next.cluster_file();
  std::uint32_t stated = 0;
  if (file.starts_with(kVersionComment)) {
    std::from_chars(file.data() + kVersionComment.size(), file.data() + file.size(), stated);
  }
  return later_of(Rules(stated), later_of(Rules(now.keys->rules), kRulesFieldLimit));
}

Result<wire::Configuration> with_version(const Epoch& now, wire::Configuration next,
                                         Rules version) {
  const Rules inherited = version_after(now, next);
  if (const Rules newest = later_of(version, inherited); !newest.is_known()) {
    return unknown_version(newest);
  }
  if (inherited.includes(version)) return next;
  probe<"change names a raised cluster version">();
  next.set_cluster_file(std::string(kVersionComment) + std::to_string(version.number()) + "\n" +
                        next.cluster_file());
  return next;
}

std::string version_obstacle(const std::optional<Proposal>& proposal, Rules version) {
  if (!proposal || !version.has(Feature::kReconfiguration)) return {};
  const Rules stated(proposal->next->keys->rules);
  if (stated.is(version)) return {};
  return "refuses a change for cluster version " + std::to_string(stated.number()) +
         " in a cluster of version " + std::to_string(version.number()) +
         ": withdraw it, and make it again";
}

Status check_version_is_known(const Epoch& epoch) {
  const Rules version(epoch.keys->rules);
  return version.is_known() ? Status() : unknown_version(version);
}

}  // namespace steward::epochs
