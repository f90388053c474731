#include "cli/reconfigure/revival.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <set>
#include <thread>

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

Status await_revived_quorum(const ChangeFlags& flags, ChangeRun& run) {
  const ClusterConfig& config = run.chain().current().config;
  const Duration patience =
      flags.timeout_s > 0 ? Duration(std::chrono::seconds(flags.timeout_s)) : kPatienceWithRevival;
  const auto votes = [](const auto& entry) {
    return entry.second.silent().empty() && entry.second.site_silence() == wire::SITE_VOTES;
  };
  const auto begun = ChangeRun::Clock::now();
  for (auto stopped_at = begun; stopped_at - begun < patience;
       std::this_thread::sleep_for(kRevivalPoll)) {
    // A server does not answer while it replays its log.
    if (!run.survey() || Reach(config, run.statuses()).able_sites().empty()) {
      stopped_at = ChangeRun::Clock::now();
    } else if (std::ranges::all_of(run.statuses(), votes) ||
               ChangeRun::Clock::now() - stopped_at >= kPatienceWithLastCopies) {
      return {};
    }
  }
  return Error{ErrorCode::kUnhealthy,
               "your statement was sent, but no quorum of sites votes yet: `steward status` names "
               "the next step"};
}

// The operator does not vouch for the servers that --absent names.
Result<Statuses> voters_to_attest(const ChangeFlags& flags, const ChangeRun& run) {
  const epochs::Epoch& now = run.chain().current();
  Statuses voters = without_executors(now.config, run.statuses());
  const auto members = now.members();
  for (const std::string& name : flags.absent) {
    const auto numbered = std::ranges::find_if(
        members, [&name](const epochs::Member& one) { return to_string(one.id) == name; });
    const auto member = process::member_named(
        run.chain(), numbered == members.end() ? name : numbered->name(), "--absent");
    if (!member) return member.error();
    const auto status = voters.find(member->id);
    if (status != voters.end()) status->second.mutable_quarantine()->clear_run();
  }
  return voters;
}

Status revive_copies(const RevivalFlags& flags, ChangeRun& run) {
  const epochs::Epoch& now = run.chain().current();
  if (!Reach(now.config, run.statuses()).able_sites().empty()) {
    // An earlier run may have ended between its attestation and its change.
    if (flags.are_copies_complete) return {};
    return bad_input(
        "the cluster needs no revival, because a quorum of its sites works: see `steward status`");
  }
  const auto voters = voters_to_attest(flags.change, run);
  if (!voters) return voters.error();
  const auto copies = copies_to_revive(now, *voters);
  if (!copies) {
    return Error{copies.error().code, "the cluster cannot be revived, because " +
                                          copies.error().message + ": see `steward status`"};
  }
  if (!flags.are_copies_complete || flags.change.dry_run) {
    return bad_input(fmt::format(
        "{} servers wait on copies of their disks, and nothing has changed. If the originals are "
        "stopped, and did nothing after the copies were made, give --copies-are-complete without "
        "--dry-run. Otherwise see \"Replace the cluster\" in docs/recovery.md",
        copies->size()));
  }
  if (Status attested = attest_copies(flags.change, run, *copies); !attested) return attested;
  process::remark("waiting for the servers to compare their copies\n");
  if (Status works = await_revived_quorum(flags.change, run); !works) return works;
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
