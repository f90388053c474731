#include "protocol/epochs/recovery_setting.h"

#include "common/features.h"
#include "protocol/epochs/renewal_setting.h"

namespace steward::epochs {
namespace {

constexpr const char* kEpochRecoveryOn = "# epoch recovery is on\n";
constexpr const char* kEpochRecoveryOff = "# epoch recovery is off\n";

bool has_line(const std::string& file, const std::string& line) {
  return file.starts_with(line) || file.find("\n" + line) != std::string::npos;
}

bool ignores_recovery_setting(const Epoch& epoch) {
  return epoch.config.epoch_recovery && !Rules(epoch.keys->rules).has(Feature::kEpochRecovery);
}

std::string version_with_epoch_recovery() {
  return "cluster version " + std::to_string(Rules::first_with(Feature::kEpochRecovery).number());
}

}  // namespace

std::string signed_cluster_file(const ClusterConfig& config, const ClusterConfig* before) {
  ClusterConfig frozen = config;
  frozen.epoch_recovery = false;
  const std::string interval = move_interval_to_comment(frozen, before);
  const std::string file = to_toml(frozen) + interval;
  if (config.epoch_recovery) return file + kEpochRecoveryOn;
  return file + (before != nullptr && before->epoch_recovery ? kEpochRecoveryOff : "");
}

Result<ClusterConfig> read_signed_cluster_file(const std::string& file) {
  auto config = parse_cluster_config(file, "the new configuration");
  if (!config) return config;
  if (config->epoch_recovery) {
    return bad_input(R"(the signed key 'recovery' must be "automatic" or "strict")");
  }
  if (Status read = read_interval_from_comment(file, *config); !read) return read.error();
  config->epoch_recovery = has_line(file, kEpochRecoveryOn);
  return config;
}

// A cluster whose first file had the mode too early can still change. It is warned instead.
Status check_recovery_setting(const Epoch& now, const Epoch& next) {
  if (!now.config.epoch_recovery) {
    if (!ignores_recovery_setting(next)) return {};
    return bad_input("epoch recovery needs " + version_with_epoch_recovery() +
                     ": run `steward rules --raise` first");
  }
  if (next.config.epoch_recovery || has_line(next.listed.cluster_file(), kEpochRecoveryOff)) {
    return {};
  }
  return bad_input(
      "the change drops epoch recovery without saying so: withdraw it, and make it again with the "
      "servers' release of steward");
}

std::optional<std::string> warning_about_recovery(const Epoch& epoch) {
  if (!ignores_recovery_setting(epoch)) return std::nullopt;
  return "epoch recovery has no effect before an epoch begins under " +
         version_with_epoch_recovery() +
         ": run `steward rules --raise`, and then `steward cluster set recovery=" +
         (epoch.config.strict_recovery ? "epoch-strict`" : "epoch`");
}

}  // namespace steward::epochs
