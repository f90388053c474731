#include "cli/status/key_shares.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>

#include "cli/status/server_lists.h"
#include "common/bytes.h"

namespace steward::cli {
namespace {

// Other shares change by the log, in which one server may merely be behind.
bool is_dealt_offline(const wire::StatusReply& status) {
  return status.site_key_scheme() == "rsa-shoup";
}

}  // namespace

bool dealt_apart(const wire::StatusReply& one, const wire::StatusReply& other) {
  return is_dealt_offline(one) && is_dealt_offline(other) &&
         one.share_dealing() != other.share_dealing();
}

Problems find_dealt_apart(const epochs::Epoch& epoch, const Statuses& statuses) {
  std::map<SiteId, std::map<Bytes, std::set<ServerId>>> holders;
  for (const auto& [id, status] : statuses) {
    if (is_dealt_offline(status)) holders[id.site][status.share_dealing()].insert(id);
  }
  Problems problems;
  for (const auto& [site, dealings] : holders) {
    if (dealings.size() < 2) continue;
    std::vector<std::string> groups;
    for (const auto& [dealing, servers] : dealings) {
      groups.push_back(
          fmt::format("{}: {}", list_machines(epoch, servers),
                      dealing.empty() ? "the ceremony's" : to_hex(dealing.substr(0, 8))));
    }
    problems.push_back(make_problem("dealings_differ", {.sites = {site}},
                                    epoch.config.sites[site].name, fmt::join(groups, "; ")));
  }
  return problems;
}

Renewals renewals_of(const Statuses& statuses, std::uint32_t faults) {
  const auto by_one_correct = [&](auto number) {
    std::vector<std::uint64_t> numbers;
    for (const auto& [id, status] : statuses) numbers.push_back(std::invoke(number, status));
    std::sort(numbers.rbegin(), numbers.rend());
    return numbers.at(faults);
  };
  Renewals renewals{by_one_correct(&wire::StatusReply::share_epoch),
                    by_one_correct(&wire::StatusReply::renewed_epoch)};
  std::uint32_t busy = 0;
  for (const char* phase : {"offering", "dealing", "checking"}) {
    for (const auto& [id, status] : statuses) {
      if (status.refresh_phase() == phase && ++busy > faults) renewals.phase = phase;
    }
  }
  return renewals;
}

std::set<ServerId> renewed_after(const Statuses& statuses, std::uint64_t epoch) {
  std::set<ServerId> servers;
  for (const auto& [id, status] : statuses) {
    if (status.own_renewed_epoch() > epoch) servers.insert(id);
  }
  return servers;
}

}  // namespace steward::cli
