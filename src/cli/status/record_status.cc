#include "cli/status/record_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

#include "wire/record_health.h"

namespace steward::cli {
namespace {

std::string age_in_words(std::uint64_t seconds) {
  if (seconds < 120) return fmt::format("{} s", seconds);
  if (seconds < 7200) return fmt::format("{} min", seconds / 60);
  return fmt::format("{} h", seconds / 3600);
}

}  // namespace

std::string describe_scrubs(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::string text;
  std::optional<std::uint64_t> oldest;
  bool all = true;
  for (const auto& [id, status] : statuses) {
    const auto health = wire::RecordHealth::of(status);
    if (health.scrubs > 0) oldest = std::max(oldest.value_or(0), health.scrub_age_s);
    all = all && health.scrubs > 0;
    if (health.scrubs > 0 || health.scrub_percent == 0) continue;
    text += fmt::format("server {} is scrubbing its records after its start: {}%\n",
                        epoch.member(id).label(), health.scrub_percent);
  }
  if (!oldest) return text;
  return text + fmt::format("{} last finished a scrub of their records at most {} ago.\n",
                            all ? "These servers" : "The others", age_in_words(*oldest));
}

std::string describe_repairs(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::string text;
  for (const auto& [id, status] : statuses) {
    const std::uint64_t bytes = wire::RecordHealth::of(status).repaired_bytes;
    if (bytes == 0) continue;
    text += fmt::format("server {} has repaired damaged records with {} bytes: check its disk\n",
                        epoch.member(id).label(), bytes);
  }
  return text;
}

Problems find_damaged(const epochs::Epoch& epoch, const Statuses& statuses) {
  const bool alone = epoch.config.sites.size() == 1 && epoch.config.sites[0].holders().peers == 1;
  const char* const without_source =
      alone ? "and the cluster has no other copy: restore a backup (docs/recovery.md)"
            : "and waits for a server that can give them: start those that are down";
  Problems problems;
  for (const auto& [id, status] : statuses) {
    const auto health = wire::RecordHealth::of(status);
    if (health.damaged == 0) continue;
    problems.push_back(make_problem(
        "records_damaged", {.servers = {id}}, epoch.member(id).label(), health.damaged,
        health.damaged == 1 ? "" : "s",
        health.without_source != 0 ? without_source : "and is fetching them from other servers"));
  }
  return problems;
}

}  // namespace steward::cli
