#include "cli/client/presentable.h"

#include <cstdint>
#include <set>
#include <tuple>
#include <utility>

#include "net/link_word.h"

namespace steward::cli {
namespace {

// Far more than a correct server says.
constexpr std::size_t kMostSaidBytes = 512;
constexpr std::size_t kMostReleaseBytes = 24;
constexpr std::size_t kMostBuildBytes = 160;
constexpr int kMostSaidItems = 4096;
constexpr std::uint64_t kMostSaidReplacements = 1ULL << 32;
constexpr std::uint64_t kMostSaidMicroseconds = 1ULL << 50;

// `check` may change an item, and says whether it stays.
template <class List, class Check>
void sift(List& list, const Check& check) {
  int kept = 0;
  for (int i = 0; i < list.size() && kept < kMostSaidItems; ++i) {
    if (check(list[i])) list.SwapElements(kept++, i);
  }
  list.erase(list.begin() + kept, list.end());
}

bool is_possible_role(const ClusterConfig& config, ServerId id, wire::Role role, SiteId site) {
  if (!wire::Role_IsValid(role) || site >= config.sites.size()) return false;
  return role != wire::ROLE_LINK || site != id.site;
}

// Claims are counted, so each must remain only once. The fields that a role does not use get fixed
// values, because they could otherwise make one claim look like several.
void sift_pace(const ClusterConfig& config, ServerId id, wire::PaceStatus& pace) {
  if (pace.beat_us() > kMostSaidMicroseconds) pace.clear_beat_us();
  std::set<SiteId> detoured;
  sift(*pace.mutable_detoured_sites(), [&](SiteId site) {
    return is_possible_role(config, id, wire::ROLE_LINK, site) && detoured.insert(site).second;
  });
  std::set<std::pair<wire::Role, SiteId>> debtors;
  sift(*pace.mutable_debts(), [&](wire::RoleDebt& one) {
    if (one.role() == wire::ROLE_LEADER) one.set_site(id.site);
    return is_possible_role(config, id, one.role(), one.site()) && one.budget_us() > 0 &&
           one.budget_us() <= kMostSaidMicroseconds && one.debt_us() <= one.budget_us() &&
           debtors.emplace(one.role(), one.site()).second;
  });
  std::set<std::tuple<wire::Role, SiteId, ServerIndex, ServerIndex>> holders;
  sift(*pace.mutable_replaced(), [&](wire::SlowHolder& one) {
    if (one.role() == wire::ROLE_LEADER) one.set_site(id.site);
    if (one.role() == wire::ROLE_LEADER_SITE) one.clear_server();
    if (one.role() != wire::ROLE_LINK) one.clear_peer();
    return is_possible_role(config, id, one.role(), one.site()) &&
           one.server() < config.sites[id.site].servers.size() &&
           one.peer() < config.sites[one.site()].servers.size() && one.times() > 0 &&
           one.times() <= kMostSaidReplacements &&
           holders.emplace(one.role(), one.site(), one.server(), one.peer()).second;
  });
}

}  // namespace

std::string presentable(const std::string& text) { return net::printable(text, kMostSaidBytes); }

void make_presentable(const ClusterConfig& config, ServerId id, wire::StatusReply& status) {
  const auto exists = [&config](SiteId site, ServerIndex server = 0) {
    return site < config.sites.size() && server < config.sites[site].members();
  };
  const auto as_text = [](std::string& text) {
    text = presentable(text);
    return true;
  };
  status.set_site(id.site);
  status.set_server(id.server);
  if (!exists(status.leader_site())) status.clear_leader_site();
  if (!exists(id.site, status.local_leader())) status.clear_local_leader();
  as_text(*status.mutable_silent());
  as_text(*status.mutable_site_key_scheme());
  as_text(*status.mutable_refresh_phase());
  status.set_release(net::printable(status.release(), kMostReleaseBytes));
  status.set_build(net::printable(status.build(), kMostBuildBytes));
  sift(*status.mutable_counters(),
       [&](wire::Counter& one) { return as_text(*one.mutable_name()); });
  sift(*status.mutable_links(), [&](const wire::LinkStatus& one) { return exists(one.site()); });
  sift(*status.mutable_evidence(), [&](const wire::Evidence& one) {
    return one.has_site() ? exists(one.site()) : exists(id.site, one.server());
  });
  if (status.has_wait()) {
    sift(*status.mutable_wait()->mutable_sites(), exists);
    sift(*status.mutable_wait()->mutable_servers(),
         [&](ServerIndex server) { return exists(id.site, server); });
  }
  if (status.stuck_work().lasted_us() > kMostSaidMicroseconds) {
    status.mutable_stuck_work()->set_lasted_us(kMostSaidMicroseconds);
  }
  if (status.has_fork()) sift(*status.mutable_fork()->mutable_sites(), exists);
  if (config.sites[id.site].is_executor(id.server)) status.clear_pace();
  if (status.has_pace()) sift_pace(config, id, *status.mutable_pace());
  std::set<ServerId> named;  // each once: opinions of a peer are counted
  sift(*status.mutable_peers(), [&](wire::PeerStatus& one) {
    sift(*one.mutable_differs(), as_text);
    return exists(one.site(), one.server()) && named.insert({one.site(), one.server()}).second;
  });
}

}  // namespace steward::cli
