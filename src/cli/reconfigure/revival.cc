#include "cli/reconfigure/revival.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <set>
#include <thread>

#include "cli/cluster/gone.h"
#include "cli/reconfigure/change.h"
#include "cli/reconfigure/change_run.h"
#include "cli/status/readmission_status.h"
#include "process/output.h"
#include "process/server_names.h"

namespace steward::cli {
namespace {

constexpr Duration kRevivalPoll = 300ms;
constexpr Duration kPatienceWithRevival = 60s;
constexpr Duration kPatienceWithLastCopies = 10s;  // The change then counts them as absent.

struct RevivalFlags {
  ChangeFlags change;
  bool are_copies_complete = false;
};

Status attest_copies(const ChangeFlags& flags, const ChangeRun& run,
                     const std::set<ServerId>& copies) {
  if (copies.empty()) return {};
  const epochs::Epoch& now = run.chain().current();
  wire::ClientMessage request;
  request.mutable_copies_request()->set_id(1);
  for (const ServerId id : copies) {
    request.mutable_copies_request()->add_runs(run.statuses().at(id).quarantine().run());
  }
  const auto heard =
      ask_servers(flags.connection, now.config, {copies.begin(), copies.end()}, request,
                  [](const auto& message) { return message.has_status_reply(); });
  if (!heard) return heard.error();
  std::set<ServerId> waiting;
  for (const auto& [id, message] : heard->answers) {
    if (message.status_reply().quarantine().attestations() > 0) waiting.insert(id);
  }
  if (!include_correct(now.config, waiting)) return {};
  return Error{
      ErrorCode::kUnhealthy,
      fmt::format("your statement is recorded, but the servers need those of {} operators: keep "
                  "the servers running, and let the next operator run this command",
                  now.keys->operators_needed)};
}

// An older copy stays in quarantine, where it does not answer the peers that wait after their
// start. Their own copies are complete, so they need nothing from it.
void end_waits_for(const std::set<ServerId>& absent, const ChangeFlags& flags,
                   const ChangeRun& run) {
  const epochs::Epoch& now = run.chain().current();
  for (const auto& entry : run.statuses()) {
    const ServerId id = entry.first;
    const auto waits = [id](const auto& peer) {
      return peer.first.site == id.site &&
             std::ranges::count(peer.second.wait().servers(), id.server) > 0;
    };
    if (!absent.contains(id) || !entry.second.quarantine().needs_readmission() ||
        now.config.sites[id.site].quorums().byzantine ||
        std::ranges::none_of(run.statuses(), waits)) {
      continue;
    }
    // After a failure, the next poll tries again.
    if (declare_server_gone(flags.connection, now, id)) {
      process::remark("the peers of {} no longer wait for it\n", now.member(id).label());
    }
  }
}

Status await_revived_quorum(const ChangeFlags& flags, const std::set<ServerId>& absent,
                            ChangeRun& run) {
  const ClusterConfig& config = run.chain().current().config;
  const Duration patience =
      flags.timeout_s > 0 ? Duration(std::chrono::seconds(flags.timeout_s)) : kPatienceWithRevival;
  const auto votes = [&absent](const auto& entry) {
    return absent.contains(entry.first) ||
           (entry.second.silent().empty() && entry.second.site_silence() == wire::SITE_VOTES);
  };
  const auto begun = ChangeRun::Clock::now();
  for (auto stopped_at = begun; stopped_at - begun < patience;
       std::this_thread::sleep_for(kRevivalPoll)) {
    end_waits_for(absent, flags, run);
    // A server does not answer while it replays its log.
    if (!run.survey() || Reach(config, run.statuses()).able_sites().empty()) {
      stopped_at = ChangeRun::Clock::now();
    } else if (std::ranges::all_of(run.statuses(), votes) ||
               ChangeRun::Clock::now() - stopped_at >= kPatienceWithLastCopies) {
      return {};
    }
  }
  return Error{ErrorCode::kUnhealthy,
               "no copy needs your statement any more, but no quorum of sites votes yet: `steward "
               "status` names the next step"};
}

Result<std::set<ServerId>> named_as_absent(const ChangeFlags& flags, const ChangeRun& run) {
  std::set<ServerId> absent;
  const auto members = run.chain().current().members();
  for (const std::string& name : flags.absent) {
    const auto numbered = std::ranges::find_if(
        members, [&name](const epochs::Member& one) { return to_string(one.id) == name; });
    const auto member = process::member_named(
        run.chain(), numbered == members.end() ? name : numbered->name(), "--absent");
    if (!member) return member.error();
    absent.insert(member->id);
  }
  return absent;
}

// An earlier run may have ended at any step.
Status revive_copies(const RevivalFlags& flags, ChangeRun& run) {
  const epochs::Epoch& now = run.chain().current();
  const bool has_quorum = !Reach(now.config, run.statuses()).able_sites().empty();
  if (has_quorum && !flags.are_copies_complete) {
    return bad_input(
        "the cluster needs no revival, because a quorum of its sites works: see `steward status`");
  }
  const auto absent = named_as_absent(flags.change, run);
  if (!absent) return absent.error();
  // The operator does not vouch for those servers.
  Statuses voters = without_executors(now.config, run.statuses());
  for (auto& [id, status] : voters) {
    if (absent->contains(id)) status.mutable_quarantine()->clear_run();
  }
  const auto copies = copies_to_revive(now, voters);
  if (!copies) {
    return Error{copies.error().code, "the cluster cannot be revived, because " +
                                          copies.error().message + ": see `steward status`"};
  }
  if (has_quorum) return {};
  if (!flags.are_copies_complete || flags.change.dry_run) {
    if (copies->empty()) return bad_input("no server waits on a disk copy: see `steward status`");
    return bad_input(fmt::format(
        "{} servers wait on copies of their disks, and nothing has changed. If the originals are "
        "stopped, and did nothing after the copies were made, give --copies-are-complete without "
        "--dry-run. Otherwise see \"Replace the cluster\" in docs/recovery.md",
        copies->size()));
  }
  if (Status attested = attest_copies(flags.change, run, *copies); !attested) return attested;
  process::remark("waiting for the servers to compare their copies\n");
  if (Status works = await_revived_quorum(flags.change, *absent, run); !works) return works;
  process::remark(
      "the cluster takes writes again; a new epoch now shuts the old one's messages out\n");
  return {};
}

Status prepare_revival(const RevivalFlags& flags, ChangeRun& run) {
  if (Status revived = revive_copies(flags, run); !revived) return revived;
  const epochs::Epoch& now = run.chain().current();
  const Reach reach(now.config, run.statuses());
  for (SiteId site = 0; site < now.config.sites.size(); ++site) {
    if (!reach.able_sites().contains(site)) run.leave_out(site);
  }
  return {};
}

}  // namespace

void add_revive(process::Verb cluster, int& exit_code) {
  auto flags = std::make_shared<RevivalFlags>();
  const process::Verb verb = cluster.add_subcommand(
      "revive",
      "Bring back a cluster whose servers were started with --restored.\n"
      "All sites must answer. The servers leave quarantine when as many operators as a\n"
      "change needs have run this command, and then begin a new epoch with all their data.");
  add_change_options(verb, flags->change);
  verb.add_flag("--copies-are-complete", flags->are_copies_complete,
                "Attest that the originals are stopped for good, and did nothing after the\n"
                "copies were made. If that is wrong, writes are lost and sites may diverge");
  verb.callback([flags, &exit_code] {
    exit_code = make_change(
        flags->change, [](epochs::Draft& /*draft*/, NewKeys& /*keys*/) { return Status(); },
        {.prepare = [&flags](ChangeRun& run) { return prepare_revival(*flags, run); },
         .may_keep_configuration = true});
  });
}

}  // namespace steward::cli
