#include "cli/reconfigure/site_return.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <thread>

#include "cli/client/witnesses.h"
#include "cli/reconfigure/change_run.h"
#include "cli/status/catch_up_status.h"
#include "cli/status/reach.h"
#include "process/output.h"
#include "process/server_names.h"
#include "protocol/epochs/tickets.h"

namespace steward::cli {
namespace {

using ReturnClock = ChangeRun::Clock;

constexpr Duration kReturnPoll = 300ms;
constexpr Duration kPatienceWithQuarantine = 3s;
constexpr Duration kBetweenProgressLines = 3s;

class SiteReturn {
 public:
  explicit SiteReturn(const EditFlags& flags) : flags_(flags) {}

  Status prepare_readmission(ChangeRun& run);
  Status prepare_replacement(ChangeRun& run);
  Result<std::string> await_votes(ChangeRun& run,
                                  std::optional<ReturnClock::time_point> deadline) const;

 private:
  Status find_site_of(const ChangeRun& run);
  Status check_other_sites(const ChangeRun& run, const Reach& reach) const;
  Status check_need(const ChangeRun& run, const Reach& reach) const;
  Status check_tickets(const ChangeRun& run) const;
  void warn_of_missing_tickets(const epochs::Epoch& now) const;
  std::set<ServerId> still_unadmitted(const epochs::Epoch& now, const Statuses& statuses) const;
  std::string why_not_back(const epochs::Epoch& now, const Statuses& statuses) const;

  const EditFlags& flags_;
  SiteId site_ = 0;
  std::string name_;
};

Status SiteReturn::find_site_of(const ChangeRun& run) {
  const ClusterConfig& config = run.chain().current().config;
  const auto site = site_in(config, flags_.site);
  if (!site) return site.error();
  warn_about_site(flags_, run);
  site_ = *site;
  name_ = config.sites[site_].name;
  return {};
}

Status SiteReturn::check_other_sites(const ChangeRun& run, const Reach& reach) const {
  const ClusterConfig& config = run.chain().current().config;
  if (reach.able_sites().contains(site_)) return {};
  if (reach.able_sites().empty()) {
    return Error{
        ErrorCode::kUnavailable,
        fmt::format(
            "the other sites are no working quorum, so nobody can order a change for site {}: "
            "bring them back (see `steward status`), or replace the cluster (docs/recovery.md)",
            name_)};
  }
  const auto via = site_in(config, flags_.change.via);
  if (!via || *via != site_) return {};
  return bad_input(
      fmt::format("--via {}: that site cannot order the change, so name another one", name_));
}

// A new epoch would make a site that catches up discard its backlog.
Status SiteReturn::check_need(const ChangeRun& run, const Reach& reach) const {
  const epochs::Epoch& now = run.chain().current();
  if (!flags_.change.absent.empty()) return {};
  const bool is_catching_up = site_silence(now.config, run.statuses(), site_) == wire::SITE_VOTES &&
                              !reach.able(site_).empty() &&
                              catches_up(now.config, run.statuses(), site_);
  const bool lacks_votes =
      !reach.able_sites().contains(site_) ||
      std::ranges::any_of(now.keys->sites[site_].servers,
                          [&run](const Bytes& key) { return run.silent().contains(key); });
  if (lacks_votes && !is_catching_up) return {};
  return bad_input(
      fmt::format("site {} needs no readmission, because {}; if it is stuck nevertheless, name all "
                  "its servers with --absent",
                  name_, is_catching_up ? "it is catching up by itself" : "all its servers vote"));
}

// With --absent, the operator asks for the new epoch in any case.
Status SiteReturn::check_tickets(const ChangeRun& run) const {
  const epochs::Epoch& now = run.chain().current();
  const Quorums quorums = now.config.sites[site_].quorums();
  std::set<ServerId> missing;
  for (ServerIndex server = 0; server < quorums.peers; ++server) {
    if (!run.statuses().contains({site_, server})) missing.insert({site_, server});
  }
  if (missing.size() + quorums.quorum() <= quorums.peers || !flags_.change.absent.empty())
    return {};
  return Error{
      ErrorCode::kUnavailable,
      fmt::format("a readmission needs the tickets of {} servers of site {}, and these do not "
                  "answer: {}; start them first, or use `steward cluster replace-site`",
                  quorums.quorum(), name_, process::labels_of(now, missing))};
}

// The intact servers of a site that cannot order would never get ready either.
Status SiteReturn::prepare_readmission(ChangeRun& run) {
  if (Status found = find_site_of(run); !found) return found;
  const ClusterConfig& config = run.chain().current().config;
  const Reach reach(config, run.statuses());
  if (Status able = check_other_sites(run, reach); !able) return able;
  if (Status needed = check_need(run, reach); !needed) return needed;
  if (!reach.able_sites().contains(site_)) {
    if (config.site_faults == 0) {
      return bad_input(
          "with site_faults = 0, no change can do without a whole site: use `steward cluster "
          "replace-site`");
    }
    run.leave_out(site_);
  }
  return check_tickets(run);
}

// The old members may be compromised, so no step goes through them if the others are enough.
Status SiteReturn::prepare_replacement(ChangeRun& run) {
  if (Status found = find_site_of(run); !found) return found;
  const ClusterConfig& config = run.chain().current().config;
  const Reach reach(config, run.statuses());
  if (Status able = check_other_sites(run, reach); !able) return able;
  const Group& working = reach.able_sites();
  if (working.size() - working.count(site_) >= config.quorums().quorum()) run.leave_out(site_);
  return {};
}

// The result is empty if the site votes, and each of its members that answers has the state.
std::string SiteReturn::why_not_back(const epochs::Epoch& now, const Statuses& statuses) const {
  if (catches_up(now.config, statuses, site_))
    return describe_catch_up(now.config, statuses, site_).text;
  for (const auto& [id, status] : statuses) {
    if (id.site != site_) continue;
    const std::string waiting = "waiting for server " + now.member(id).label() + ", which ";
    if (status.epoch() < now.number) return waiting + "has not entered the new epoch";
    if (!status.silent().empty()) return waiting + status.silent();
    if (status.sequence() <= now.initial_state().position() || status.transfer().sequence() != 0) {
      return waiting + "catches up" + describe_time_left(time_left_of_fetch(status));
    }
  }
  if (Reach(now.config, statuses).able_sites().contains(site_)) return "";
  return "waiting for site " + name_ + " to vote: start its servers, or see `steward status`";
}

void SiteReturn::warn_of_missing_tickets(const epochs::Epoch& now) const {
  std::set<ServerId> missing;
  for (const epochs::Member& member : epochs::voters_of(now)) {
    const bool is_listed =
        std::ranges::count(now.link.tickets(), member.key, &wire::Ticket::key) > 0;
    if (member.id.site == site_ && !is_listed) missing.insert(member.id);
  }
  if (missing.empty()) return;
  process::remark(
      "warning: the change lacks the tickets of {}. Such a server can return only while a quorum "
      "of its site votes\n",
      process::labels_of(now, missing));
}

// The result is empty unless they are so many that their peers are no quorum.
std::set<ServerId> SiteReturn::still_unadmitted(const epochs::Epoch& now,
                                                const Statuses& statuses) const {
  std::set<ServerId> held;
  for (const auto& [id, status] : without_executors(now.config, statuses)) {
    if (id.site == site_ && status.epoch() >= now.number && status.has_quarantine())
      held.insert(id);
  }
  const Quorums quorums = now.config.sites[site_].quorums();
  if (held.size() + quorums.quorum() <= quorums.peers) held.clear();
  return held;
}

Result<std::string> SiteReturn::await_votes(ChangeRun& run,
                                            std::optional<ReturnClock::time_point> deadline) const {
  const epochs::Epoch& now = run.chain().current();
  warn_of_missing_tickets(now);
  process::remark(
      "epoch {} is in force; you may interrupt this wait, because site {} returns by itself\n",
      now.number, name_);
  std::string shown;
  auto unhindered_at = ReturnClock::now();
  for (auto shown_at = ReturnClock::now();; std::this_thread::sleep_for(kReturnPoll)) {
    const Statuses statuses = run.ask_for_statuses();
    const std::string reason = why_not_back(now, statuses);
    if (reason.empty()) return "Site " + name_ + " has caught up, and votes.";
    const std::set<ServerId> held = still_unadmitted(now, statuses);
    if (held.empty()) unhindered_at = ReturnClock::now();
    if (ReturnClock::now() - unhindered_at >= kPatienceWithQuarantine) {
      return Error{ErrorCode::kUnhealthy,
                   fmt::format("the change is in force, but it lacks the present tickets of {}, "
                               "whose quarantine therefore has not ended: keep all servers of the "
                               "site running, and run `steward cluster readmit --site {}`",
                               process::labels_of(now, held), name_)};
    }
    if (deadline && ReturnClock::now() >= *deadline) {
      return Error{ErrorCode::kUnhealthy,
                   "the change is in force, but the site is not back yet: " + reason};
    }
    if (reason == shown || ReturnClock::now() - shown_at < kBetweenProgressLines) continue;
    process::remark("{}\n", reason);
    shown = reason;
    shown_at = ReturnClock::now();
  }
}

}  // namespace

int run_readmit(const EditFlags& flags) {
  SiteReturn site(flags);
  return make_change(
      flags.change, [](epochs::Draft& /*draft*/, NewKeys& /*keys*/) { return Status(); },
      {.prepare = [&](ChangeRun& run) { return site.prepare_readmission(run); },
       .await = [&](ChangeRun& run, auto deadline) { return site.await_votes(run, deadline); },
       .may_keep_configuration = true});
}

int run_replace_site(const EditFlags& flags) {
  SiteReturn site(flags);
  return make_change(
      flags.change,
      [&flags](epochs::Draft& draft, NewKeys& keys) { return replace_site(flags, draft, keys); },
      {.prepare = [&](ChangeRun& run) { return site.prepare_replacement(run); },
       .await = [&](ChangeRun& run, auto deadline) { return site.await_votes(run, deadline); }});
}

}  // namespace steward::cli
