#include "server/runtime/chronicle.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "server/runtime/waits.h"
#include "wire/founding_advice.h"
#include "wire/offence.h"
#include "wire/record_health.h"
#include "wire/server_label.h"
#include "wire/site_silence.h"
#include "wire/slow_holder.h"

namespace steward::runtime {
namespace {

// Until its peers have answered, a server cannot tell a lost disk from a new cluster.
constexpr Duration kTimeForFirstAnswers = 3s;

std::string advise_on_lost_site(const ClusterConfig& config, SiteId site) {
  std::string rescue =
      "erase nothing, and find the original disks, or rescue the data as `steward status` says";
  if (config.quorums().quorum() == config.sites.size()) return rescue;
  return fmt::format(
      "if a quorum of other sites works, run `steward cluster {} --site {}{}`; otherwise {}",
      config.site_faults == 0 ? "replace-site" : "readmit", config.sites[site].name,
      config.site_faults == 0 ? " --out DIRECTORY" : "", rescue);
}

}  // namespace

Chronicle::Chronicle(const ClusterConfig& config, const crypto::KeyDirectory& keys,
                     bool was_in_quarantine)
    : config_(config), keys_(keys) {
  if (was_in_quarantine) last_.back().clear();
}

std::vector<std::string> Chronicle::look(const wire::StatusReply& status, Duration not_voting) {
  const std::string silence = wire::to_string(status.site_silence());
  const std::array<std::string, kSubjects> now = {
      local_leader(status),
      leader_site(status),
      status.silent().empty() ? "this server votes"
                              : "this server does not vote: it " + status.silent(),
      status.transfer().sequence() == 0 ? "this server has the state"
                                        : "this server lags, and fetches the state of others",
      silence.empty() ? "this site votes" : "this site does not vote: it " + silence,
      damage(status),
      wait(status, not_voting),
      fork(status),
      backlog(status),
      quarantine(status, not_voting),
  };
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < now.size(); ++i) {
    if (now[i].empty() || now[i] == last_[i]) continue;
    lines.push_back(now[i]);
    last_[i] = now[i];
  }
  return lines;
}

std::vector<std::string> Chronicle::new_replacements(const wire::StatusReply& status) {
  std::vector<std::string> lines;
  for (const wire::SlowHolder& one : status.pace().replaced()) {
    std::uint64_t& known = replaced_[{one.role(), one.site(), one.server(), one.peer()}];
    if (std::exchange(known, one.times()) == one.times()) continue;
    lines.push_back(fmt::format("{}. {}",
                                wire::describe_replacement(config_, status.site(), one, keys_),
                                wire::kRemedyForSlowness));
  }
  return lines;
}

std::vector<std::string> Chronicle::new_evidence(const wire::StatusReply& status) {
  std::vector<std::string> lines;
  for (const wire::Evidence& one : status.evidence()) {
    if (one.site() >= config_.sites.size()) continue;
    const std::string accused = one.has_site() ? "site " + config_.sites[one.site()].name
                                               : "server " + label({status.site(), one.server()});
    if (!accused_.insert(accused).second) continue;
    lines.push_back(fmt::format("this server holds evidence against {}: {}; see `steward status`",
                                accused, wire::to_string(one.offence())));
  }
  return lines;
}

std::string Chronicle::label(ServerId server) const {
  return wire::server_label(config_, keys_, server);
}

// Most repairs are over before the next look, so the line counts what has been repaired.
std::string Chronicle::damage(const wire::StatusReply& status) {
  const wire::RecordHealth health = wire::RecordHealth::of(status);
  if (health.without_source != 0) {
    return "stored records are damaged, and no other server has given them yet: see "
           "docs/recovery.md";
  }
  if (health.damaged > 0) return "stored records are damaged, and are fetched from other servers";
  if (health.repaired_bytes == 0) return "no stored records are known to be damaged";
  return fmt::format("damaged records are repaired, with {} bytes so far: check the disk",
                     health.repaired_bytes);
}

// The result is empty in the first seconds of a wait, which any start has.
std::string Chronicle::wait(const wire::StatusReply& status, Duration not_voting) const {
  const SiteConfig& site = config_.sites[status.site()];
  if (status.has_quarantine()) return "";
  if (!awaits_confirmation(status) && !is_recovering(status) &&
      status.site_silence() == wire::SITE_VOTES) {
    return kNoWait;
  }
  if (not_voting < patience_with_waits(config_)) return "";
  if (status.site_silence() == wire::SITE_LEARNS && config_.wide == WideProtocol::kSteward) {
    return "other sites have seen votes that this disk lacks, so either this server has lagged or "
           "its site runs on older copies: follow `steward status`";
  }
  if (status.site_silence() == wire::SITE_LEARNS) {
    return "this site runs on older copies of its disks: " +
           advise_on_lost_site(config_, status.site());
  }
  if (is_recovering(status)) return "this server recovers from " + awaited_quorum(status);
  std::vector<std::string> parts;
  const auto add = [&parts](const std::string& peer, bool helps, const std::string& option) {
    parts.push_back(fmt::format("this server waits for {}: start or reconnect it if it is down{}",
                                peer, helps ? "; " + advise_gone(option) : ""));
  };
  for (const ServerIndex index : status.wait().servers()) {
    const std::string peer = label({status.site(), index});
    add("server " + peer, gone_helps_with_servers(site, status),
        "--server " + peer.substr(0, peer.find(' ')));
  }
  if (parts.empty() && waits_for_sites(status)) {
    for (const SiteId other : status.wait().sites()) {
      const std::string& name = config_.sites[other].name;
      add("site " + name, gone_helps_with_sites(config_, status), "--site " + name);
    }
  }
  if (parts.empty()) return "this server waits for " + awaited_quorum(status);
  return fmt::format("{}", fmt::join(parts, ". Also, "));
}

std::string Chronicle::awaited_quorum(const wire::StatusReply& status) const {
  std::vector<std::string> unheard;
  for (const wire::PeerStatus& peer : status.peers()) {
    const bool votes = !config_.sites[peer.site()].is_executor(peer.server());
    if (peer.site() != status.site() || !votes || peer.hears()) continue;
    unheard.push_back(label({peer.site(), peer.server()}));
  }
  const std::string awaited = "a quorum of its site that has kept its state";
  if (unheard.empty()) return awaited + ": if that lasts, follow `steward status`";
  return fmt::format("{}, and does not hear {}: start what is down, or follow `steward status`",
                     awaited, fmt::join(unheard, ", "));
}

std::string Chronicle::fork(const wire::StatusReply& status) const {
  if (!status.has_fork()) return kNoFork;
  std::vector<std::string> names;
  for (const SiteId site : status.fork().sites()) {
    if (site < config_.sites.size()) names.push_back(config_.sites[site].name);
  }
  return fmt::format(
      "other sites ({}) hold another state at the same checkpoint: see docs/recovery.md",
      fmt::join(names, ", "));
}

std::string Chronicle::backlog(const wire::StatusReply& status) {
  if (!status.has_backlog()) return kNoBacklog;
  return status.backlog().is_fetching()
             ? "this site catches up: it fetches the state, and keeps new batches in a backlog"
             : "this site catches up: it has the state, and executes its backlog";
}

std::string Chronicle::quarantine(const wire::StatusReply& status, Duration not_voting) const {
  if (!status.has_quarantine()) return kNoQuarantine;
  const wire::Quarantine& held = status.quarantine();
  if (held.reason() == wire::QUARANTINE_OUTVOTED) {
    return "this server may hold the only copy of acknowledged writes: before any change, stop it "
           "and rescue its data with `steward backup --data DIR`; see "
           "docs/recovery.md#a-server-is-outvoted";
  }
  if (held.needs_readmission()) {
    return "this server's site cannot end its quarantine: " +
           advise_on_lost_site(config_, status.site());
  }
  if (not_voting < kTimeForFirstAnswers) return "this server is in quarantine, and asks its peers";
  if (held.awaits_founding())
    return "this server waits for the founding: " + wire::advise_founding();
  return "this server stays in quarantine until it can recover from " + awaited_quorum(status);
}

// Where there is a choice. Nothing that each failed attempt would change stands in the text.
std::string Chronicle::local_leader(const wire::StatusReply& status) const {
  const SiteConfig& site = config_.sites[status.site()];
  if (site.servers.size() == 1) return "";
  if (site.is_executor(status.server())) {
    return fmt::format("trusted node {} delivers to this executor",
                       label({status.site(), status.local_leader()}));
  }
  if (status.local_changing()) return "site " + site.name + " is choosing another leader";
  return fmt::format("server {} leads site {} (view {})",
                     label({status.site(), status.local_leader()}), site.name, status.local_view());
}

std::string Chronicle::leader_site(const wire::StatusReply& status) const {
  if (config_.sites.size() == 1 || config_.sites[status.site()].is_executor(status.server()))
    return "";
  if (status.wide_changing()) return "the sites are choosing another leader site";
  return fmt::format("site {} leads the sites (wide view {})",
                     config_.sites[status.leader_site()].name, status.wide_view());
}

}  // namespace steward::runtime
