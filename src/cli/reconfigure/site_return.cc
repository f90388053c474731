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
#include "cli/status/readmission_status.h"
#include "process/output.h"
#include "process/server_names.h"

namespace steward::cli {
namespace {

using ReturnClock = ChangeRun::Clock;

constexpr Duration kReturnPoll = 300ms;
constexpr Duration kPatienceWithQuarantine = 10s;  // A server asks at least once a second.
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
  const bool is_catching_up =
      !reach.able(site_).empty() && catches_up(now.config, run.statuses(), site_);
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
  return {};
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

// An empty server may enter the epoch in quarantine, and leave it when the other sites answer.
Result<std::string> SiteReturn::await_votes(ChangeRun& run,
                                            std::optional<ReturnClock::time_point> deadline) const {
  const epochs::Epoch& now = run.chain().current();
  process::remark(
      "epoch {} is in force; you may interrupt this wait, because site {} returns by itself\n",
      now.number, name_);
  std::string shown;
  auto unhindered_at = ReturnClock::now();
  for (auto shown_at = ReturnClock::now();; std::this_thread::sleep_for(kReturnPoll)) {
    const Statuses statuses = run.ask_for_statuses();
    const std::string reason = why_not_back(now, statuses);
    if (reason.empty()) return "Site " + name_ + " has caught up, and votes.";
    const auto hindrance =
        why_quarantine_lasts(now, without_executors(now.config, statuses), site_);
    if (!hindrance) unhindered_at = ReturnClock::now();
    if (hindrance && ReturnClock::now() - unhindered_at >= kPatienceWithQuarantine) {
      return Error{ErrorCode::kUnhealthy, "the change is in force, but " + *hindrance};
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
