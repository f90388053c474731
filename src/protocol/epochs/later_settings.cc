#include "protocol/epochs/later_settings.h"

#include <cstddef>
#include <optional>
#include <string_view>

#include "config/cluster_file.h"
#include "config/units.h"

namespace steward::epochs {
namespace {

// Every release must read the same values from any file, so the searches for these never change.
constexpr std::string_view kRenewalComment = "\n# shares are renewed every ";
constexpr std::string_view kOpeningBatchLine = "\n# epoch recovery is on\n";

std::optional<std::string> commented_interval(const std::string& file) {
  const std::size_t found = file.find(kRenewalComment);
  if (found == std::string::npos) return std::nullopt;
  const std::size_t from = found + kRenewalComment.size();
  return file.substr(from, file.find('\n', from) - from);
}

bool renews_under_steward(const ClusterConfig& config) {
  return config.wide == WideProtocol::kSteward && config.crypto.refresh_interval != Duration(0);
}

}  // namespace

std::string signed_cluster_file(const ClusterConfig& config, const ClusterConfig* before) {
  const bool had_comment = before != nullptr && renews_under_steward(*before);
  if (!renews_under_steward(config) && !had_comment) return to_toml(config);
  ClusterConfig frozen = config;
  if (renews_under_steward(config)) frozen.crypto.refresh_interval = Duration(0);
  return to_toml(frozen) + std::string(kRenewalComment) +
         config::format_duration(config.crypto.refresh_interval) + "\n";
}

Result<ClusterConfig> read_signed_cluster_file(const std::string& file) {
  const auto read = config::parse_cluster_file(file, "the new configuration");
  if (!read) return read.error();
  // That key has never been part of the signed format.
  if (read->local.compression.has_value()) {
    return bad_input(
        "the new configuration has the key 'compression', which belongs only in a server's own "
        "file");
  }
  ClusterConfig config = read->config;
  config.has_opening_batch = ("\n" + file).find(kOpeningBatchLine) != std::string::npos;
  if (renews_under_steward(config)) {
    return bad_input("under wide steward, the signed key 'refresh_interval' must be 0s");
  }
  const auto commented = commented_interval(file);
  // Under the other protocols, the key itself has the interval.
  if (!commented || config.wide != WideProtocol::kSteward) return config;
  const auto interval = config::parse_duration(*commented);
  if (!interval) return bad_input("the signed interval between renewals is not a duration");
  config.crypto.refresh_interval = *interval;
  if (Status valid = check_cluster_config(config); !valid) return valid.error();
  return config;
}

Status check_later_settings(const Epoch& now, const Epoch& next) {
  const bool is_dropped = renews_under_steward(now.config) && !renews_under_steward(next.config);
  if (!is_dropped || commented_interval(next.listed.cluster_file())) return {};
  return bad_input(
      "the change drops refresh_interval without saying so: withdraw it, and make it again");
}

}  // namespace steward::epochs
