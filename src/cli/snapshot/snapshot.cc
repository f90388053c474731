#include "cli/snapshot/snapshot.h"

#include <fmt/ranges.h>

#include <chrono>
#include <memory>
#include <utility>

#include "cli/snapshot/held_state.h"
#include "cli/snapshot/progress.h"
#include "cli/snapshot/site_choice.h"
#include "cli/snapshot/size_counter.h"
#include "cli/snapshot/snapshot_files.h"
#include "cli/snapshot/snapshot_servers.h"
#include "process/options.h"
#include "process/output.h"
#include "process/server_names.h"
#include "server/state/backup/restore.h"

namespace steward::cli {
namespace {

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
  // `writer` outlives it.
  SnapshotCopy(SiteClientOptions options, bool allows_stale, process::OwnClient own,
               SnapshotWriter& writer)
      : options_(std::move(options)),
        allows_stale_(allows_stale),
        own_(std::move(own)),
        writer_(writer) {}

  Status run(const std::string& directory) {
    while (true) {
      Status copied = attempt();
      if (copied) return finish(directory);
      if (!follow_to_next_epoch(own_, options_.site)) return copied;
      Status begun = writer_.begin_again(manifest_.certificate.digest, earlier_);
      if (!begun) return begun;
    }
  }

 private:
  Result<std::unique_ptr<HeldState>> hold_state() {
    std::unique_ptr<HeldState> held;
    const auto begin = [&](SiteId site, bool is_recent) -> Status {
      using enum HeldState::Age;
      auto opened =
          HeldState::open(own_, {site, options_.deadline, is_recent ? kRecent : kPresent});
      if (!opened) return opened.error();
      held = *std::move(opened);
      return {};
    };
    const Status begun = begin_at_best_site(own_.config(), options_, allows_stale_, begin);
    if (!begun) return begun.error();
    return held;
  }

  Status attempt() {
    auto opened = hold_state();
    if (!opened) return opened.error();
    held_ = *std::move(opened);
    HeldState& held = *held_;
    const SnapshotCertificate& certificate = held.certificate();
    manifest_ = {own_.keys().cluster_id(), certificate, {}, {}, !held.is_recent()};
    process::remark("copying the state at sequence {}\n", certificate.sequence);
    info_.taken_at = operators_time();
    info_.history = held.is_recent() ? note_history(held.client(), certificate.digest) : Bytes();
    const epochs::Epoch& first = *own_.chain.epochs().front();
    SizeCounter counter(own_.config().accountability, *first.keys);
    Status copied = download(certificate, held.servers(), earlier_, writer_, counter);
    info_.size = counter.size();
    return copied;
  }

  // The servers show this time to monitoring, so only a snapshot that is on disk may count.
  void report_completion() {
    wire::RestoreStep step;
    step.set_history(info_.history + manifest_.certificate.digest.str());
    step.set_taken_ms(info_.taken_at);
    if (!held_->client().restore(step.SerializeAsString())) {
      process::remark("warning: the cluster has not noted the time of this snapshot\n");
    }
  }

  Status finish(const std::string& directory) {
    if (Status done = writer_.finish(own_.chain, options_.connection.keys, manifest_, info_);
        !done) {
      return done;
    }
    warn_if_stale(manifest_.may_be_stale);
    if (!info_.history.empty()) report_completion();
    fmt::print("{} holds the state of cluster '{}' at sequence {}: {:.1f} MB, certified by {}.\n",
               directory, own_.config().name, manifest_.certificate.sequence,
               static_cast<double>(info_.size.bytes) / 1e6,
               signers_of(own_.chain.current(), manifest_.certificate));
    fmt::print("{}", describe_snapshot(info_.size, info_));
    return {};
  }

  SiteClientOptions options_;  // Its site has the number of the epoch that `own_` knows.
  const bool allows_stale_;
  process::OwnClient own_;
  SnapshotWriter& writer_;
  EarlierPieces earlier_;
  std::unique_ptr<HeldState> held_;
  SnapshotManifest manifest_;  // of the last attempt that got a certificate
  SnapshotInfo info_;          // likewise
};

}  // namespace

Status take_snapshot(const SiteClientOptions& options, const std::string& directory,
                     bool allows_stale) {
  if (directory == "-") {
    return bad_input(
        "a snapshot is a directory, and cannot go to standard output: name a new directory, and "
        "pack it with tar, or omit --snapshot for a stream of Redis commands");
  }
  const auto own = own_client(options.connection);
  if (!own) return own.error();
  if (Status allowed = check_operator_or_auditor(options.connection); !allowed) return allowed;
  if (Status site = process::check_site((*own)->config(), options.site); !site) return site;
  const auto writer = SnapshotWriter::create(directory);
  if (!writer) return writer.error();
  return SnapshotCopy(options, allows_stale, **own, **writer).run(directory);
}

Status verify_snapshot(const OperatorOptions& options, const std::string& directory) {
  const auto known = load_known_chain(options);
  if (!known) return known.error();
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
      directory, known->epochs().front()->config.name, snapshot->certificate.sequence,
      signers_of(epoch, snapshot->certificate), snapshot->keys.cluster_id().hex(), epoch.number,
      newest.number);
  fmt::print("{}", describe_snapshot(*size, snapshot->info));
  return {};
}

}  // namespace steward::cli
