#include "server/runtime/chronicle.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "wire/offence.h"
#include "wire/record_health.h"
#include "wire/server_label.h"
#include "wire/site_silence.h"
#include "wire/slow_holder.h"

namespace steward::runtime {

Chronicle::Chronicle(const ClusterConfig& config, const crypto::KeyDirectory& keys,
                     bool was_in_quarantine)
    : config_(config), keys_(keys) {
  if (was_in_quarantine) last_.back().clear();
}

std::vector<std::string> Chronicle::look(const wire::StatusReply& status) {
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
      wait(status),
      fork(status),
      backlog(status),
      quarantine(status),
  };
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < now.size(); ++i) {
    if (now[i] != last_[i]) lines.push_back(now[i]);
  }
  last_ = now;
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

std::string Chronicle::wait(const wire::StatusReply& status) {
  if (!status.has_wait()) return kNoWait;
  return "this server waits for silent peers, because its disk may have lost state: `steward "
         "status` names them";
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

std::string Chronicle::quarantine(const wire::StatusReply& status) const {
  if (!status.has_quarantine()) return kNoQuarantine;
  if (!status.quarantine().needs_readmission()) {
    return "this server stays in quarantine until it knows that its site is new or intact";
  }
  return fmt::format(
      "this server stays in quarantine until a quorum of its site is intact, or until an operator "
      "runs `steward cluster readmit --site {}`",
      config_.sites[status.site()].name);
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
