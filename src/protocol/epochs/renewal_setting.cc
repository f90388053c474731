#include "protocol/epochs/renewal_setting.h"

#include <optional>
#include <string_view>

#include "common/features.h"
#include "config/units.h"

namespace steward::epochs {
namespace {

constexpr std::string_view kIntervalComment = "\n# shares are renewed every ";

bool renews_under_steward(const ClusterConfig& config) {
  return config.wide == WideProtocol::kSteward && config.crypto.refresh_interval != Duration(0);
}

std::optional<std::string> commented_interval(const std::string& file) {
  const std::size_t found = file.find(kIntervalComment);
  if (found == std::string::npos) return std::nullopt;
  const std::size_t from = found + kIntervalComment.size();
  return file.substr(from, file.find('\n', from) - from);
}

}  // namespace

std::string move_interval_to_comment(ClusterConfig& config, const ClusterConfig* before) {
  const bool is_hidden = renews_under_steward(config);
  if (!is_hidden && (before == nullptr || !renews_under_steward(*before))) return {};
  const std::string interval = config::format_duration(config.crypto.refresh_interval);
  if (is_hidden) config.crypto.refresh_interval = Duration(0);
  return std::string(kIntervalComment) + interval + "\n";
}

Status read_interval_from_comment(const std::string& file, ClusterConfig& config) {
  if (config.wide != WideProtocol::kSteward) return {};
  if (renews_under_steward(config)) {
    return bad_input("under wide steward, the signed key 'refresh_interval' must be 0s");
  }
  const auto text = commented_interval(file);
  if (!text) return {};
  const auto interval = config::parse_duration(*text);
  if (!interval) return bad_input("the signed interval between renewals is not a duration");
  config.crypto.refresh_interval = *interval;
  return check_cluster_config(config);
}

Status check_renewal_setting(const Epoch& now, const Epoch& next) {
  if (renews_under_steward(now.config)) {
    if (commented_interval(next.listed.cluster_file())) return {};
    return bad_input(
        "the change drops refresh_interval without saying so: withdraw it, and make it again with "
        "the servers' release of steward");
  }
  const Feature needed = Feature::kRenewalInGlobalOrder;
  if (!renews_under_steward(next.config) || Rules(next.keys->rules).has(needed)) return {};
  return bad_input("under wide steward, refresh_interval needs cluster version " +
                   std::to_string(Rules::first_with(needed).number()) +
                   ": set it to 0s, or run `steward rules --raise` first");
}

}  // namespace steward::epochs
