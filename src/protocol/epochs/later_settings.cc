#include "protocol/epochs/later_settings.h"

#include <fmt/core.h>

#include <array>
#include <cstddef>

#include "common/check.h"
#include "common/features.h"
#include "config/cluster_file.h"
#include "config/units.h"

namespace steward::epochs {
namespace {

struct LaterSetting {
  const char* name;
  const char* comment;  // The value and a newline follow this text.
  // Every release must read the same value from any file, so a row never changes how it searches.
  std::optional<std::string> (*find)(const std::string& file, const std::string& comment);

  // A setting is in use if its key cannot hold its value. `clear` gives it one that the key can.
  bool (*is_used)(const ClusterConfig&);
  void (*clear)(ClusterConfig&);
  std::string (*format)(const ClusterConfig&);
  Status (*parse)(const std::string& value, ClusterConfig&);

  const char* error_if_in_key;
};

// Only a whole line counts, and "on" prevails over "off".
std::optional<std::string> find_on_or_off(const std::string& file, const std::string& comment) {
  for (const char* value : {"on", "off"}) {
    const std::string line = comment + value + "\n";
    if (file.starts_with(line) || file.find("\n" + line) != std::string::npos) return value;
  }
  return std::nullopt;
}

std::optional<std::string> find_first_value(const std::string& file, const std::string& comment) {
  const std::size_t found = file.find(comment);
  if (found == std::string::npos) return std::nullopt;
  const std::size_t from = found + comment.size();
  return file.substr(from, file.find('\n', from) - from);
}

std::string format_epoch_recovery(const ClusterConfig& config) {
  return config.epoch_recovery ? "on" : "off";
}

Status parse_epoch_recovery(const std::string& value, ClusterConfig& config) {
  config.epoch_recovery = value == "on";
  return {};
}

bool renews_under_steward(const ClusterConfig& config) {
  return config.wide == WideProtocol::kSteward && config.crypto.refresh_interval != Duration(0);
}

std::string format_refresh_interval(const ClusterConfig& config) {
  return config::format_duration(config.crypto.refresh_interval);
}

Status parse_refresh_interval(const std::string& value, ClusterConfig& config) {
  if (config.wide != WideProtocol::kSteward) return {};  // The key itself has the interval.
  const auto interval = config::parse_duration(value);
  if (!interval) return bad_input("the signed interval between renewals is not a duration");
  config.crypto.refresh_interval = *interval;
  return check_cluster_config(config);
}

// The order of the rows decides the signed bytes, in which the last row's comment comes first.
constexpr std::array kLaterSettings = {
    LaterSetting{
        .name = "epoch recovery",
        .comment = "# epoch recovery is ",
        .find = find_on_or_off,
        .is_used = [](const ClusterConfig& config) { return config.epoch_recovery; },
        .clear = [](ClusterConfig& config) { config.epoch_recovery = false; },
        .format = format_epoch_recovery,
        .parse = parse_epoch_recovery,
        .error_if_in_key = R"(the signed key 'recovery' must be "automatic" or "strict")",
    },
    LaterSetting{
        .name = "refresh_interval",
        .comment = "\n# shares are renewed every ",
        .find = find_first_value,
        .is_used = renews_under_steward,
        .clear = [](ClusterConfig& config) { config.crypto.refresh_interval = Duration(0); },
        .format = format_refresh_interval,
        .parse = parse_refresh_interval,
        .error_if_in_key = "under wide steward, the signed key 'refresh_interval' must be 0s",
    },
};

Status check_later_setting(const LaterSetting& setting, const Epoch& now, const Epoch& next) {
  const bool is_dropped = setting.is_used(now.config) && !setting.is_used(next.config);
  if (!is_dropped || setting.find(next.listed.cluster_file(), setting.comment)) return {};
  return bad_input(fmt::format(
      "the change drops {} without saying so: withdraw it, and make it again", setting.name));
}

}  // namespace

std::string signed_cluster_file(const ClusterConfig& config, const ClusterConfig* before) {
  ClusterConfig frozen = config;
  std::string comments;
  for (const LaterSetting& setting : kLaterSettings) {
    const bool is_used = setting.is_used(config);
    if (is_used) setting.clear(frozen);
    STEWARD_CHECK(!setting.is_used(frozen));
    if (is_used || (before != nullptr && setting.is_used(*before))) {
      comments.insert(0, setting.comment + setting.format(config) + "\n");
    }
  }
  return to_toml(frozen) + comments;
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
  Result<ClusterConfig> config = read->config;
  for (const LaterSetting& setting : kLaterSettings) {
    if (setting.is_used(*config)) return bad_input(setting.error_if_in_key);
    const auto value = setting.find(file, setting.comment);
    if (!value) continue;
    if (Status parsed = setting.parse(*value, *config); !parsed) return parsed.error();
  }
  return config;
}

Status check_later_settings(const Epoch& now, const Epoch& next) {
  for (const LaterSetting& setting : kLaterSettings) {
    if (Status valid = check_later_setting(setting, now, next); !valid) return valid;
  }
  return {};
}

std::optional<std::string> warning_about_recovery(const Epoch& epoch) {
  const Feature needed = Feature::kEpochRecovery;
  if (!epoch.config.epoch_recovery || Rules(epoch.keys->rules).has(needed)) return std::nullopt;
  return fmt::format(
      "epoch recovery has no effect before an epoch begins under cluster version {}: run `steward "
      "cluster set recovery={}`",
      Rules::first_with(needed).number(), epoch.config.strict_recovery ? "epoch-strict" : "epoch");
}

}  // namespace steward::epochs
