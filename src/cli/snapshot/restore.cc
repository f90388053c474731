// `steward restore`: sends a snapshot to a cluster whose store is empty
// (docs/protocols/storage.md#restoring).
#include "server/state/backup/restore.h"

#include <fmt/format.h>

#include <memory>
#include <vector>

#include "cli/actions/action_steps.h"
#include "cli/client/own_rule.h"
#include "cli/client/presentable.h"
#include "cli/client/site_client.h"
#include "cli/commands.h"
#include "cli/snapshot/restored_rules.h"
#include "cli/snapshot/snapshot_files.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "process/service_setup.h"
#include "server/state/backup/restore_steps.h"

namespace steward::cli {
namespace {

using wire::RestoreProgress;

constexpr std::size_t kRestoreStepBytes = 512 << 10;

struct RestoreFlags {
  SiteClientOptions client;
  std::string snapshot;
  std::string acl;
  bool cancel = false;
};

// What the command has found out about a snapshot before it sends anything.
struct RestorePlan {
  Bytes history;  // from needed_history()
  RestoredRules access;
};

Result<RestoreProgress> order_restore_step(SiteClient& client, const wire::RestoreStep& step) {
  const auto result = client.restore(step.SerializeAsString());
  if (!result) {
    return Error{result.error().code,
                 presentable(result.error().message) + "; run the same command again to continue"};
  }
  RestoreProgress progress;
  if (!progress.ParseFromString(*result) || progress.mark() != state::kRestoreMark) {
    return bad_input("the servers' answer makes no sense");
  }
  if (progress.error().empty()) return progress;
  return bad_input("the cluster refuses the snapshot: " + presentable(progress.error()));
}

Status have_restore_approved(SiteClient& client, const wire::RestoreStep& step) {
  wire::Action effect;
  effect.set_restore(step.SerializeAsString());
  const auto failure = propose_action(client, effect);
  if (!failure) return failure.error();
  return failure->empty() ? Status()
                          : bad_input("the cluster refuses the snapshot: " + presentable(*failure));
}

Error own_snapshot_refused() {
  return bad_input(
      "--keys are those of the cluster that the snapshot was taken of, but it has no record of "
      "this snapshot, so it might execute old updates again. This restore needs a new cluster with "
      "new "
      "keys: see 'Restore a snapshot' in docs/recovery.md");
}

// Sends the steps of one snapshot, from the first that the cluster lacks.
class StepSender {
 public:
  // `client` and `plan` outlive it.
  StepSender(SiteClient& client, Bytes id, RestorePlan& plan)
      : client_(client), id_(std::move(id)), plan_(plan) {}

  // Asks how far the cluster is. If the plan has a history, the cluster must have recorded it.
  Status begin(bool accountability) {
    if (Status asked = ask(); !asked) return asked;
    if (progress_.history() != plan_.history) return own_snapshot_refused();
    const bool is_restored = is_done() && progress_.id() == id_ && !progress_.is_used();
    if (is_restored) return {};
    if (!progress_.is_empty()) return refusal();
    // A read would wait for a restore that is under way, and no rule limits an approved one.
    if (progress_.phase() != RestoreProgress::UNDER_WAY && !client_.needs_approval()) {
      const OwnRule own = OwnRule::ask_any_service(client_, accountability);
      if (Status allowed = own.check_writes_everything(); !allowed) return allowed;
    }
    if (Status settled = plan_.access.settle(progress_); !settled) return settled;
    if (progress_.id() != id_) progress_.Clear();
    if (next() > 0 && !is_done()) process::remark("continuing an interrupted restore\n");
    return {};
  }

  // `digests` are those of all steps but the last, whose end has yet to say whose rules to keep.
  Status get_approval(std::vector<crypto::Digest> digests, wire::RestoreStep last) {
    const auto now = order_restore_step(client_, question());
    if (!now) return now.error();
    if (now->phase() == RestoreProgress::DONE && now->id() == id_ && !now->is_used()) {
      progress_ = *now;  // Another operator has finished it meanwhile.
      return {};
    }
    if (Status confirmed = plan_.access.confirm(*now, *last.mutable_end()); !confirmed)
      return confirmed;
    digests.push_back(state::digest_of_step(std::move(last)));
    links_.resize(digests.size() + 1);
    for (std::size_t i = digests.size(); i-- > 0;)
      links_[i] = state::link_to(digests[i], links_[i + 1]);
    if (now->approved() == links_.front()) return {};
    progress_.Clear();  // Another approval begins the restore again.
    wire::RestoreStep step;
    step.set_link(links_.front());
    return have_restore_approved(client_, step);
  }

  Status send(std::deque<wire::RestoreStep> steps) {
    for (wire::RestoreStep& step : steps) {
      if (step.number() < next()) continue;
      if (Status confirmed = confirm_if_last(step); !confirmed) return confirmed;
      if (!links_.empty()) step.set_link(links_.at(step.number() + 1));
      if (Status sent = order(step); !sent) return sent;
      if (has_ended()) {
        return bad_input(
            "a client's update has ended the restore, and the cluster has none of the snapshot: "
            "stop its gateways, empty its store, and run the command again");
      }
      if (progress_.id() != id_) {
        return bad_input(
            "this restore was cancelled, or a write or another restore has ended it: see the "
            "servers' logs, and run the command again");
      }
    }
    return {};
  }

  bool is_done() const { return progress_.phase() == RestoreProgress::DONE; }

  void tell_settings() const {
    if (progress_.replaced_settings() == progress_.restored_settings()) return;
    process::remark(
        "warning: the snapshot's settings have replaced the cluster's. To change them, use "
        "`steward maxmemory`, `steward scripts` and `steward acl`.\n  before: {}\n  now:    {}\n",
        presentable(progress_.replaced_settings()), presentable(progress_.restored_settings()));
  }

 private:
  std::uint64_t next() const { return progress_.next(); }
  bool has_ended() const { return progress_.phase() == RestoreProgress::USED; }

  wire::RestoreStep question() const {
    wire::RestoreStep step;
    step.set_history(plan_.history);
    step.set_asks_for_rules(true);
    return step;
  }
  Status ask() { return order(question()); }

  Status confirm_if_last(wire::RestoreStep& step) {
    if (!step.has_end()) return {};
    if (Status asked = ask(); !asked) return asked;
    return plan_.access.confirm(progress_, *step.mutable_end());
  }

  Error refusal() const {
    const char* past = "has already executed updates";
    if (is_done()) {
      past = progress_.id() == id_
                 ? "was restored from this snapshot earlier, and has executed updates since"
                 : "was already restored from another snapshot";
    }
    return bad_input(fmt::format(
        "this cluster {}, and is not empty: {}. A restore overwrites nothing, so empty the cluster "
        "or create a new one: see 'Restore a snapshot' in docs/recovery.md",
        past, presentable(progress_.obstacle())));
  }

  Status order(const wire::RestoreStep& step) {
    auto progress = order_restore_step(client_, step);
    if (!progress) return progress.error();
    progress_ = *std::move(progress);
    return {};
  }

  SiteClient& client_;
  const Bytes id_;
  RestorePlan& plan_;
  RestoreProgress progress_;
  std::vector<Bytes> links_;  // to each step, if the restore needs approval
};

Status check_accountability(const Snapshot& snapshot, const ClusterConfig& config) {
  const AccountabilityConfig& own = snapshot.accountability;
  if (keep_the_same_account(own, config.accountability)) return {};
  const std::string sizes =
      fmt::format(", accountability_history = {} and accountability_memory = \"{}B\"", own.history,
                  own.memory_bytes);
  return bad_input(
      fmt::format("the new cluster needs the same settings of [accountability] as the snapshot's: "
                  "create it again with accountability = {}{}",
                  own.enabled, own.enabled ? sizes : ""));
}

// Only its sessions keep the snapshot's own cluster from executing old updates again. Returns the
// record that shows that it still has them, or an empty one for any other cluster.
Result<Bytes> needed_history(const Snapshot& snapshot, const crypto::KeyDirectory& keys) {
  if (keys.cluster_id() != snapshot.keys.cluster_id()) return Bytes();
  if (!snapshot.info || snapshot.info->history.empty()) return own_snapshot_refused();
  return snapshot.info->history + snapshot.certificate.digest.str();
}

state::RestoreSteps steps_of(const Snapshot& snapshot) {
  const kv::HashKey hash_key = process::hash_key(snapshot.keys);
  return {snapshot.certificate.digest, Bytes(hash_key.begin(), hash_key.end()), kRestoreStepBytes};
}

Status have_steps_approved(const Snapshot& snapshot, StepSender& sender) {
  state::RestoreSteps steps = steps_of(snapshot);
  std::vector<crypto::Digest> digests;
  const auto hash = [&] {
    for (wire::RestoreStep& step : steps.take())
      digests.push_back(state::digest_of_step(std::move(step)));
    return Status();
  };
  if (Status read = snapshot.read("hashing", steps.visitor(), hash); !read) return read;
  (void)hash();
  steps.finish();
  return sender.get_approval(std::move(digests), steps.take().front());
}

Status send_snapshot(const Snapshot& snapshot, RestorePlan& plan, SiteClient& client) {
  state::RestoreSteps steps = steps_of(snapshot);
  StepSender sender(client, steps.id(), plan);
  if (Status begun = sender.begin(snapshot.accountability.enabled); !begun) return begun;
  if (client.needs_approval() && !sender.is_done()) {
    if (Status approved = have_steps_approved(snapshot, sender); !approved) return approved;
  }
  if (sender.is_done()) {
    process::remark(
        "an earlier run has finished this restore, so nothing changes now; `steward acl list` "
        "shows the access rules in force\n");
    sender.tell_settings();
    return {};
  }
  const auto send = [&] { return sender.send(steps.take()); };
  if (Status sent = snapshot.read("restoring", steps.visitor(), send); !sent) return sent;
  steps.finish();
  if (Status sent = send(); !sent) return sent;
  if (!sender.is_done()) {
    return Error{ErrorCode::kUnknown, "the restore is not complete; run the same command again"};
  }
  sender.tell_settings();
  plan.access.report();
  return {};
}

Status cancel_restore(const SiteClientOptions& options) {
  if (Status allowed = check_operator(options.connection); !allowed) return allowed;
  const auto client = SiteClient::open_across_sites(options);
  if (!client) return client.error();
  wire::RestoreStep step;
  step.set_cancels(true);
  if ((*client)->needs_approval()) {
    if (Status approved = have_restore_approved(**client, step); !approved) return approved;
  } else if (const auto progress = order_restore_step(**client, step); !progress) {
    return progress.error();
  }
  fmt::print("No restore is under way now.\n");
  return {};
}

Status restore(const RestoreFlags& flags) {
  const auto config = current_config(flags.client.connection);
  if (!config) return config.error();
  if (Status allowed = check_operator(flags.client.connection); !allowed) return allowed;
  const auto snapshot = Snapshot::open(flags.snapshot);
  if (!snapshot) return snapshot.error();
  if (Status fits = check_accountability(*snapshot, *config); !fits) return fits;
  const auto history = needed_history(*snapshot, flags.client.connection.loaded->keys());
  if (!history) return history.error();
  RulesChoice choice{.is_own_snapshot = !history->empty()};
  if (!flags.acl.empty()) {
    choice.chosen = flags.acl == "snapshot" ? RulesOf::kSnapshot : RulesOf::kCluster;
  }
  RestorePlan plan{*history, RestoredRules(flags.client, choice)};
  const auto size = snapshot->check_state(
      {.page = [&plan](PageKey key, BytesView content) { plan.access.note_page(key, content); }});
  if (!size) return size.error();
  warn_if_stale(snapshot->may_be_stale);
  process::remark("restoring the state at sequence {} of cluster '{}', whose id is {}\n{}",
                  snapshot->certificate.sequence, snapshot->config.name,
                  snapshot->keys.cluster_id().hex(), describe_snapshot(*size, snapshot->info));
  const auto client = SiteClient::open_across_sites(flags.client);
  if (!client) return client.error();
  if (Status sent = send_snapshot(*snapshot, plan, **client); !sent) return sent;
  fmt::print("Cluster '{}' is restored from {}. You can start its gateways now.\n", config->name,
             flags.snapshot);
  return {};
}

}  // namespace

void add_restore(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<RestoreFlags>();
  const process::Verb verb = app.add_subcommand(
      "restore",
      "Restore a snapshot (steward backup --snapshot) into an empty store.\n"
      "The cluster may have other sites, sizes and protocols, but needs the same service\n"
      "and the same settings of [accountability]. It may be the snapshot's own cluster,\n"
      "for example after a mistaken FLUSHALL, unless that has lost its data directories.\n"
      "  1. Stop the clients that write.\n"
      "  2. Run this command with the --cluster and --keys of the target.\n"
      "  3. Check `steward maxmemory` and `steward scripts`, which the snapshot replaces.\n"
      "     Check the access rules that the command prints as kept and as dropped.\n"
      "It checks the snapshot first, and refuses a cluster that holds keys, or whose\n"
      "Accountability Graph records writes. Clients wait, and the data appears all at once\n"
      "at the end. If the command is interrupted, run it again, and it continues. To be\n"
      "sure who has made a snapshot, check it with `steward backup --verify` against your\n"
      "own copy of the old cluster's files. Where several operators are required, each\n"
      "runs this command with its own copy of the snapshot, and the last one restores it.");
  const process::Option snapshot =
      verb.add_option("snapshot", flags->snapshot, "Directory of the snapshot").not_empty();
  verb.add_option("--acl", flags->acl,
                  "Whose access rules and users to keep; the others are dropped. Without it,\n"
                  "a cluster whose rules were never edited takes the snapshot's. A cluster\n"
                  "keeps its rules if the snapshot has none, or is its own and they grant\n"
                  "nothing more. Otherwise, if the rules differ, or if the snapshot's would\n"
                  "miss a key that has another name here, the command restores nothing")
      .one_of({"snapshot", "cluster"})
      .needs(snapshot);
  verb.add_flag("--cancel", flags->cancel,
                "Discard an unfinished restore, so that clients no longer wait for it")
      .excludes(snapshot);
  add_site_client_options(verb, flags->client);
  verb.callback([flags, &exit_code] {
    if (!flags->cancel && flags->snapshot.empty()) {
      process::remark("snapshot is required: name its directory, or give --cancel\n");
      exit_code = process::kExitBadArguments;
      return;
    }
    const Status done = flags->cancel ? cancel_restore(flags->client) : restore(*flags);
    exit_code = done ? process::kExitOk : process::report(done.error());
  });
}

}  // namespace steward::cli
