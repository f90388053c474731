#include "cli/snapshot/snapshot.h"

#include <fmt/ranges.h>

#include <array>
#include <chrono>
#include <utility>

#include "cli/client/own_rule.h"
#include "cli/snapshot/progress.h"
#include "cli/snapshot/size_counter.h"
#include "cli/snapshot/snapshot_files.h"
#include "cli/snapshot/snapshot_servers.h"
#include "crypto/key_files.h"
#include "process/backend.h"
#include "process/chain_file.h"
#include "process/options.h"
#include "process/output.h"
#include "process/server_names.h"
#include "server/state/backup/restore.h"

namespace steward::cli {
namespace {

constexpr Duration kPatienceWithSigners = 5s;
// How far ahead of the cluster each attempt asks for a state, in sequence numbers.
constexpr std::array<Sequence, 6> kLeads = {0, 4, 16, 64, 256, 1024};

Error uncertified(const ClusterConfig& config) {
  return {ErrorCode::kUnavailable,
          fmt::format("too few servers{} certify one state: see `steward status`, and try another "
                      "--site. Servers of an older release make no snapshots, and no server makes "
                      "one for a key whose rule does not let it read everything",
                      needs_several_sites(config) ? " or sites" : "")};
}

// An empty restore step changes nothing, and tells where the order stands.
Status order_nothing(SiteClient& client) {
  const auto ordered = client.restore({});
  return ordered ? Status() : ordered.error();
}

// Servers ignore the requests of a key that may not read everything. `progress` is the answer to an
// empty restore step. During a restore a read would wait, and the snapshot is refused anyway.
Status check_may_take_snapshot(SiteClient& client, const ClusterConfig& config,
                               const Bytes& progress) {
  wire::RestoreProgress restore;
  if (restore.ParseFromString(progress) && restore.phase() == wire::RestoreProgress::UNDER_WAY) {
    return {};
  }
  return OwnRule::ask_any_service(client, config.accountability.enabled).check_reads_everything();
}

// The client has just had an update ordered. The servers must hear of a position before they pass
// it, and the client's updates then take the cluster there even if all others fall silent.
Result<SnapshotCertificate> certify_recent(const ClusterConfig& config, SiteClient& client,
                                           SnapshotServers& servers, const bool& has_epoch_ended) {
  const Sequence first = client.seen();
  for (const Sequence lead : kLeads) {
    if (has_epoch_ended) break;
    const Sequence target = client.seen() + lead;
    servers.hold(target);
    while (client.seen() < target) {
      if (Status ordered = order_nothing(client); !ordered) return ordered.error();
      (void)servers.certificate(Duration(0));
    }
    const auto certificate = servers.certificate(kPatienceWithSigners);
    if (certificate && certificate->sequence >= first) return *certificate;
    if (Status ordered = order_nothing(client); !ordered) return ordered.error();
  }
  return uncertified(config);
}

Result<SnapshotCertificate> certify_present(const ClusterConfig& config, SnapshotServers& servers) {
  servers.hold(0);
  const auto certificate = servers.newest_certificate(kPatienceWithSigners);
  if (!certificate) return uncertified(config);
  if (certificate->sequence > 0) return *certificate;
  return Error{ErrorCode::kUnavailable,
               "the cluster cannot order updates, and the servers that answer have executed "
               "nothing: try another --site"};
}

// Returns what the cluster has recorded, which may be nothing.
Bytes order_note(SiteClient& client, const Bytes& history) {
  wire::RestoreStep step;
  step.set_notes_history(true);
  step.set_history(history);
  const auto result = client.restore(step.SerializeAsString());
  wire::RestoreProgress progress;
  if (!result) {
    process::remark(
        "warning: the cluster has not recorded this snapshot, so only a cluster with new keys can "
        "restore it\n");
  }
  const bool is_noted =
      result && progress.ParseFromString(*result) && progress.mark() == state::kRestoreMark;
  return is_noted ? progress.history() : Bytes();
}

// The steps are ordered after the certified state, so the digest vouches for all updates in it.
// Returns an empty one if the cluster records none.
Bytes note_history(SiteClient& client, const crypto::Digest& state) {
  const Bytes history = order_note(client, {});
  return history.empty() || order_note(client, history + state.str()).empty() ? Bytes() : history;
}

UnixMs operators_time() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<UnixMs>(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

Status download(const SnapshotCertificate& certificate, SnapshotServers& servers,
                EarlierPieces& earlier, SnapshotWriter& writer, SizeCounter& counter) {
  Status status;
  const auto write = [&](BytesView piece) {
    if (status) status = writer.add(piece);
  };
  const auto check = [&status](PageKey key, BytesView content) {
    if (status) status = check_restorable(key, content);
  };
  state::SnapshotWalk walk(certificate.digest, counter.before({write, check}));
  WalkProgress progress("copying");
  while (!walk.is_complete()) {
    const Status given =
        earlier.advance(walk) ? Status() : servers.advance(certificate.sequence, walk);
    if (!given) return given.error();
    if (!status) return status.error();
    progress.show(walk);
  }
  return {};
}

std::string signers_of(const epochs::Epoch& epoch, const SnapshotCertificate& certificate) {
  std::set<ServerId> signers;
  for (const auto& [signer, signature] : certificate.signatures) signers.insert(signer);
  return (signers.size() == 1 ? "server " : "servers ") + process::labels_of(epoch, signers);
}

// Servers forget the state that they hold when their epoch ends, so there is one attempt in each.
class SnapshotCopy {
 public:
  // `options` and `writer` outlive it.
  SnapshotCopy(const SiteClientOptions& options, bool never_stale, process::OwnClient own,
               SnapshotWriter& writer)
      : options_(options), never_stale_(never_stale), own_(std::move(own)), writer_(writer) {}

  Status run(const std::string& directory) {
    const std::string site = own_.config().sites[options_.site].name;
    while (true) {
      Status copied = attempt(epochs::find_site(own_.config(), site).value_or(0));
      if (copied) return finish(directory);
      const std::uint32_t before = own_.chain.current().number;
      (void)own_.files.extend(own_.chain);  // All members that it knows may have retired.
      process::follow_cluster(own_);
      if (own_.chain.current().number == before) return copied;
      process::remark("the configuration has changed; going on with the state of epoch {}\n",
                      own_.chain.current().number);
      Status begun = writer_.begin_again(manifest_.certificate.digest, earlier_);
      if (!begun) return begun;
    }
  }

 private:
  Status attempt(SiteId site) {
    bool has_epoch_ended = false;
    connect::ClusterBackendOptions backend = process::backend_of(own_, site);
    const ClusterConfig& config = backend.config;
    backend.deadline = options_.deadline;
    backend.needs_several_sites = needs_several_sites(config);
    backend.on_new_epoch = [&has_epoch_ended](const epochs::Chain&) { has_epoch_ended = true; };
    const auto client = SiteClient::open(backend);
    if (!client) return client.error();
    const Result<Bytes> ordered = (*client)->restore({});
    if (!ordered && never_stale_) return ordered.error();
    Status allowed = ordered ? check_may_take_snapshot(**client, config, *ordered) : Status();
    if (!allowed) return allowed;
    const auto servers = SnapshotServers::open(own_, site);
    if (!servers) return servers.error();
    const auto certificate = ordered ? certify_recent(config, **client, **servers, has_epoch_ended)
                                     : certify_present(config, **servers);
    if (!certificate) return certificate.error();
    manifest_ = {backend.directory->cluster_id(), *certificate, {}, {}, !ordered};
    process::remark("copying the state at sequence {}\n", certificate->sequence);
    info_.taken_at = operators_time();
    info_.history = ordered ? note_history(**client, certificate->digest) : Bytes();
    const epochs::Epoch& first = *own_.chain.epochs().front();
    SizeCounter counter(config.accountability, *first.keys);
    Status copied = download(*certificate, **servers, earlier_, writer_, counter);
    info_.size = counter.size();
    return copied;
  }

  Status finish(const std::string& directory) {
    if (Status done = writer_.finish(own_.chain, options_.connection.keys, manifest_, info_);
        !done) {
      return done;
    }
    warn_if_stale(manifest_.may_be_stale);
    fmt::print("{} holds the state of cluster '{}' at sequence {}: {:.1f} MB, certified by {}.\n",
               directory, own_.config().name, manifest_.certificate.sequence,
               static_cast<double>(info_.size.bytes) / 1e6,
               signers_of(own_.chain.current(), manifest_.certificate));
    fmt::print("{}", describe_snapshot(info_.size, info_));
    return {};
  }

  const SiteClientOptions& options_;
  const bool never_stale_;
  process::OwnClient own_;
  SnapshotWriter& writer_;
  EarlierPieces earlier_;
  SnapshotManifest manifest_;  // of the last attempt that got a certificate
  SnapshotInfo info_;          // likewise
};

}  // namespace

Status take_snapshot(const SiteClientOptions& options, const std::string& directory,
                     bool never_stale) {
  if (directory == "-") {
    return bad_input(
        "a snapshot is a directory, and cannot go to standard output: name a new directory, and "
        "pack it with tar, or omit --snapshot for a stream of Redis commands");
  }
  const auto own = own_client(options.connection);
  if (!own) return own.error();
  if (Status allowed = check_operator(options.connection); !allowed) return allowed;
  if (Status site = process::check_site((*own)->config(), options.site); !site) return site;
  const auto writer = SnapshotWriter::create(directory);
  if (!writer) return writer.error();
  return SnapshotCopy(options, never_stale, **own, **writer).run(directory);
}

Status verify_snapshot(const OperatorOptions& options, const std::string& directory) {
  const auto config = load_cluster_config(options.cluster);
  if (!config) return config.error();
  auto known = process::load_first_epoch(*config, options.keys);
  if (!known) return known.error();
  const auto folder = crypto::find_client_folder(options.keys, options.client);
  const process::ChainFiles files{options.cluster, folder ? *folder : options.keys};
  if (Status extended = files.extend(*known); !extended) return extended;
  const auto snapshot = Snapshot::open(directory);
  if (!snapshot) return snapshot.error();
  const auto signed_in = snapshot->check_against(*known);
  if (!signed_in) return signed_in.error();
  const auto size = snapshot->check_state();
  if (!size) return size.error();
  warn_if_stale(snapshot->may_be_stale);
  const epochs::Epoch& epoch = **signed_in;
  const epochs::Epoch& newest = known->current();
  if (newest.number > epoch.number && !rests_on_members(newest, epoch, snapshot->certificate)) {
    process::remark(
        "warning: servers that certify this snapshot have since been removed, or are fewer than "
        "the cluster now requires, and whoever has their keys could have made it: trust it only if "
        "you know where it has been kept\n");
  }
  fmt::print(
      "{} is intact. It holds the state of cluster '{}' at sequence {}, certified by {}.\n"
      "The cluster's id is {}.\n"
      "It was signed in epoch {}, and the newest epoch in your chain file is {}.\n",
      directory, config->name, snapshot->certificate.sequence,
      signers_of(epoch, snapshot->certificate), snapshot->keys.cluster_id().hex(), epoch.number,
      newest.number);
  fmt::print("{}", describe_snapshot(*size, snapshot->info));
  return {};
}

}  // namespace steward::cli
