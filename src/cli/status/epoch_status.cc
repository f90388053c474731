#include "cli/status/epoch_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "cli/status/server_lists.h"
#include "common/features.h"

namespace steward::cli {

Statuses within_epoch(const epochs::Epoch& epoch, Statuses statuses) {
  std::erase_if(statuses, [&epoch](const auto& one) { return one.second.epoch() != epoch.number; });
  return statuses;
}

bool claims_later_epoch(const epochs::Epoch& epoch, const Statuses& statuses) {
  return std::ranges::any_of(
      statuses, [&epoch](const auto& one) { return one.second.epoch() > epoch.number; });
}

std::optional<ChangeStatus> confirmed_change(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::set<ServerId> without;
  std::set<ServerId> pending;
  std::set<ServerId> unapproved;
  for (const auto& [id, status] : statuses) {
    // Trusted nodes do not report changes.
    const bool knows = epoch.config.sites[id.site].holds_state(id.server);
    if (!knows || status.epoch() != epoch.number) continue;
    (status.change_is_pending() ? pending : without).insert(id);
    if (status.change_is_pending() && status.change_lacks_approval()) unapproved.insert(id);
  }
  if (include_correct(epoch.config, pending)) {
    return ChangeStatus{true, include_correct(epoch.config, unapproved)};
  }
  return include_correct(epoch.config, without) ? std::optional(ChangeStatus()) : std::nullopt;
}

std::string describe_pending_change(const ChangeStatus& change) {
  if (!change.is_pending) return "";
  return fmt::format("A change is pending{}: run `steward cluster show` to see what it waits for.",
                     change.lacks_approval ? ", and lacks approval" : "");
}

Problems find_other_epochs(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::map<std::uint32_t, std::set<ServerId>> by_epoch;
  for (const auto& [id, status] : statuses) {
    if (status.epoch() != epoch.number) by_epoch[status.epoch()].insert(id);
  }
  Problems problems;
  for (const auto& [number, servers] : by_epoch) {
    const bool is_one = servers.size() == 1;
    const std::string who = (is_one ? "server " : "") + list_machines(epoch, servers);
    if (number < epoch.number) {
      problems.push_back(make_problem("epoch_behind", {.servers = servers}, who,
                                      is_one ? "is" : "are", number, epoch.number));
    } else {
      problems.push_back(make_problem("epoch_unproven", {.servers = servers}, who,
                                      is_one ? "claims" : "claim", number, epoch.number));
    }
  }
  return problems;
}

Problems find_unfinished_upgrade(const epochs::Epoch& epoch, const Statuses& statuses) {
  if (Rules(epoch.keys->rules).includes(Rules::newest())) return {};
  std::set<ServerId> behind;
  for (const auto& [id, status] : statuses) {
    if (!Rules(status.rules()).includes(Rules::newest())) behind.insert(id);
  }
  if (behind.empty()) return {};
  return {make_problem("upgrade_unfinished", {.servers = behind}, kNewestRules,
                       list_machines(epoch, behind))};
}

Status check_upgraded(const epochs::Epoch& epoch, const Statuses& statuses) {
  const Problems unfinished = find_unfinished_upgrade(epoch, statuses);
  const Rules version(
      static_cast<std::uint32_t>(reached(epoch.config, statuses, &wire::StatusReply::rules)));
  if (unfinished.empty() || version.includes(Rules::newest())) return {};
  return Error{ErrorCode::kUnavailable, unfinished.front().text};
}

}  // namespace steward::cli
