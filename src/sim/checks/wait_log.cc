#include "sim/checks/wait_log.h"

#include <fmt/format.h>

#include <utility>

namespace steward::sim {

std::string roles_in(const wire::StatusReply& status) {
  std::string line = fmt::format(
      "{} local view {} (leader {}), {} wide view {} (site {})",
      status.local_changing() ? "changes to" : "is in", status.local_view(), status.local_leader(),
      status.wide_changing() ? "changes to" : "in", status.wide_view(), status.leader_site());
  for (const wire::LinkStatus& link : status.links()) {
    line += fmt::format(", link {}>{}.{}", link.forwarder(), link.site(), link.peer());
  }
  if (status.epoch() > 0) line += fmt::format("; epoch {}", status.epoch());
  if (status.change_is_pending()) line += "; a change is pending";
  if (status.transfer().sequence() > 0) {
    line += fmt::format("; fetches the state of {}", status.transfer().sequence());
  }
  if (status.own_share_epoch() != status.share_epoch()) line += "; lacks its key share";
  if (status.site_silence() != wire::SITE_VOTES) {
    line += "; " + wire::SiteSilence_Name(status.site_silence());
  }
  return status.silent().empty() ? line : line + "; " + status.silent();
}

void WaitLog::look() {
  std::map<std::string, std::string> changed;  // It lists the servers for each new description.
  for (const epochs::Member& member : world_.chain().current().members()) {
    Machine& host = world_.cluster().host(member.key);
    const wire::StatusReply status = host.running() ? host.server().status() : wire::StatusReply();
    const std::string roles = host.running() ? roles_in(status) : "is down";
    if (std::exchange(roles_[member.id], roles) != roles) {
      changed[roles] += to_string(member.id) + " ";
    }
    const auto [counts, is_first] = first_counts_.try_emplace(member.id);
    if (!is_first) continue;
    for (const wire::Counter& one : status.counters()) counts->second[one.name()] = one.value();
  }
  for (const auto& [roles, servers] : changed) {
    world_.note(fmt::format("{:.1f} s, {} batches: {}{}", to_ms(world_.now()) / 1e3,
                            world_.checker().agreed(), servers, roles));
  }
}

void WaitLog::miss(Bound bound, const std::string& what) {
  std::map<std::string, std::string> grown;
  for (const epochs::Member& member : world_.chain().current().members()) {
    Machine& host = world_.cluster().host(member.key);
    if (!host.running()) continue;
    const wire::StatusReply status = host.server().status();
    for (const wire::Counter& one : status.counters()) {
      const std::uint64_t first = first_counts_[member.id][one.name()];
      if (one.value() <= first) continue;
      grown[one.name()] += fmt::format(" {}+{}", to_string(member.id), one.value() - first);
    }
  }
  for (const auto& [name, servers] : grown) {
    world_.note(fmt::format("counted '{}':{}", name, servers));
  }
  const ClusterConfig& config = world_.chain().current().config;
  world_.note(fmt::format(
      "view_change is {:.0f} ms, the latencies are {:.1f} and {:.1f} ms, and the checkpoint "
      "intervals {} and {}",
      to_ms(config.timeouts.view_change), to_ms(config.topology.local.latency),
      to_ms(longest_latency(config)), config.ordering.checkpoint_interval,
      config.ordering.wide_checkpoint_interval));
  world_.checker().miss(bound, what);
}

}  // namespace steward::sim
