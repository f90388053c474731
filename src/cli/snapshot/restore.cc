// `steward restore`: sends a snapshot to a new cluster
// (docs/protocols/storage.md#snapshots-for-backups).
#include "server/state/backup/restore.h"

#include <fmt/format.h>

#include <memory>

#include "cli/client/presentable.h"
#include "cli/client/site_client.h"
#include "cli/commands.h"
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
};

// Sends the steps of one snapshot, from the first that the cluster lacks.
class StepSender {
 public:
  StepSender(SiteClient& client, Bytes id) : client_(client), id_(std::move(id)) {}

  // Asks how far the cluster is.
  Status begin() {
    if (Status asked = order({}); !asked) return asked;
    if (progress_.phase() == RestoreProgress::USED) {
      return bad_input(
          "this cluster has already executed updates, and a snapshot can only be restored into a "
          "new one: see 'Restore a snapshot' in docs/recovery.md");
    }
    if (progress_.phase() == RestoreProgress::DONE && progress_.id() != id_) {
      return bad_input("this cluster was already restored from another snapshot: create a new one");
    }
    if (progress_.is_used()) {
      return bad_input(
          "this cluster was restored from this snapshot earlier, and has executed updates since: "
          "to go back to the snapshot, create a new cluster");
    }
    if (progress_.id() != id_) progress_.Clear();
    if (next() > 0 && !is_done()) process::remark("continuing an interrupted restore\n");
    return {};
  }

  Status send(const std::deque<wire::RestoreStep>& steps) {
    for (const wire::RestoreStep& step : steps) {
      if (step.number() < next()) continue;
      if (Status sent = order(step.SerializeAsString()); !sent) return sent;
      if (progress_.phase() == RestoreProgress::USED) {
        return bad_input(
            "a client's update has ended the restore, and the cluster has none of the snapshot: "
            "create a new cluster, and start its gateways after the restore");
      }
      if (progress_.id() != id_)
        return bad_input("another restore has taken the place of this one");
    }
    return {};
  }

  bool is_done() const { return progress_.phase() == RestoreProgress::DONE; }

 private:
  std::uint64_t next() const { return progress_.next(); }

  Status order(Bytes step) {
    const auto result = client_.restore(std::move(step));
    if (!result) {
      return Error{result.error().code, presentable(result.error().message) +
                                            "; run the same command again to continue"};
    }
    if (!progress_.ParseFromString(*result) || progress_.mark() != state::kRestoreMark) {
      return bad_input(
          "this cluster's version is too old for a restore: create a new cluster "
          "without --rules");
    }
    if (progress_.error().empty()) return {};
    return bad_input("the cluster refuses the snapshot: " + presentable(progress_.error()));
  }

  SiteClient& client_;
  const Bytes id_;
  RestoreProgress progress_;
};

Status check_accountability(const Snapshot& snapshot, const ClusterConfig& config) {
  if (keep_the_same_account(snapshot.config, config)) return {};
  return bad_input(fmt::format(
      "the new cluster needs the same settings of [accountability] as the snapshot's, which are in "
      "{}/cluster.toml: create it again with those",
      snapshot.directory));
}

// The snapshot has no sessions, so updates that were signed for the old cluster could run again.
Status check_new_keys(const Snapshot& snapshot, const crypto::KeyDirectory& keys) {
  if (keys.cluster_id() != snapshot.keys.cluster_id()) return {};
  return bad_input(
      "--keys are those of the cluster that the snapshot was taken of, and a restore needs a new "
      "cluster with new keys: see `steward restore --help`");
}

Status send_snapshot(const Snapshot& snapshot, SiteClient& client) {
  const kv::HashKey hash_key = process::hash_key(snapshot.keys);
  state::RestoreSteps steps(snapshot.certificate.digest, Bytes(hash_key.begin(), hash_key.end()),
                            kRestoreStepBytes);
  StepSender sender(client, steps.id());
  if (Status begun = sender.begin(); !begun || sender.is_done()) return begun;
  const auto send = [&] { return sender.send(steps.take()); };
  if (Status sent = snapshot.read("restoring", steps.visitor(), send); !sent) return sent;
  steps.finish();
  if (Status sent = send(); !sent || sender.is_done()) return sent;
  return Error{ErrorCode::kUnknown, "the restore is not complete; run the same command again"};
}

Status restore(const RestoreFlags& flags) {
  const auto config = current_config(flags.client.connection);
  if (!config) return config.error();
  if (Status allowed = check_operator(flags.client.connection); !allowed) return allowed;
  const auto snapshot = Snapshot::open(flags.snapshot);
  if (!snapshot) return snapshot.error();
  if (Status fits = check_accountability(*snapshot, *config); !fits) return fits;
  auto own = backend_of(flags.client);
  if (!own) return own.error();
  if (Status fresh = check_new_keys(*snapshot, *own->directory); !fresh) return fresh;
  if (Status whole = snapshot->read("checking"); !whole) return whole;
  warn_if_stale(snapshot->may_be_stale);
  process::remark("restoring the state at sequence {} of cluster '{}', whose id is {}\n",
                  snapshot->certificate.sequence, snapshot->config.name,
                  snapshot->keys.cluster_id().hex());
  own->deadline = flags.client.deadline;
  own->config.cross_site_answers |= needs_several_sites(*config);
  const auto client = SiteClient::open(*std::move(own));
  if (!client) return client.error();
  if (Status sent = send_snapshot(*snapshot, **client); !sent) return sent;
  fmt::print("Cluster '{}' is restored from {}. You can start its gateways now.\n", config->name,
             flags.snapshot);
  return {};
}

}  // namespace

void add_restore(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<RestoreFlags>();
  const process::Verb verb = app.add_subcommand(
      "restore",
      "Restore a snapshot (steward backup --snapshot) into a new cluster.\n"
      "The new cluster may have other sites, sizes and protocols. It needs new keys, the\n"
      "same service and the same settings of [accountability].\n"
      "  1. Create the cluster (steward init), and start its servers but no gateway.\n"
      "  2. Run this command with the new cluster's --cluster and --keys.\n"
      "  3. Start the gateways.\n"
      "It checks the snapshot first, and refuses a cluster that has executed an update.\n"
      "The data appears all at once at the end. If the command is interrupted, run it\n"
      "again, and it continues. To be sure who has made a snapshot, check it with\n"
      "`steward backup --verify` against your own copy of the old cluster's files.");
  verb.add_option("snapshot", flags->snapshot, "Directory of the snapshot").required().not_empty();
  add_site_client_options(verb, flags->client);
  verb.callback([flags, &exit_code] {
    const Status done = restore(*flags);
    exit_code = done ? process::kExitOk : process::report(done.error());
  });
}

}  // namespace steward::cli
