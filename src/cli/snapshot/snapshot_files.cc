#include "cli/snapshot/snapshot_files.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>

#include "cli/snapshot/progress.h"
#include "cli/snapshot/size_counter.h"
#include "common/features.h"
#include "common/newer_format.h"
#include "crypto/key_file_io.h"
#include "process/chain_file.h"
#include "process/cluster_keys.h"
#include "process/output.h"
#include "process/server_names.h"
#include "server/state/backup/restore_steps.h"
#include "server/state/page_keys.h"
#include "storage/files.h"
#include "wire/restore.pb.h"

namespace steward::cli {
namespace {

constexpr const char* kStateFile = "/state";
constexpr const char* kManifestFile = "/manifest.json";
constexpr const char* kInfoFile = "/info.json";
constexpr const char* kClusterFile = "/cluster.toml";

Error damaged_snapshot(const std::string& directory, const std::string& what) {
  return {ErrorCode::kCorrupt, fmt::format("the snapshot in {} is damaged or forged: {}; use "
                                           "another copy",
                                           directory, what)};
}

Error unreadable_file(const std::string& directory, const Error& error) {
  if (error.code == ErrorCode::kPermission) return error;
  std::error_code ignored;
  const bool is_damaged =
      error.code != ErrorCode::kIo && std::filesystem::is_directory(directory, ignored);
  if (is_damaged && error.code != ErrorCode::kNotFound) {
    return damaged_snapshot(directory, "a file is too large, or is no regular file");
  }
  return {is_damaged ? ErrorCode::kCorrupt : error.code,
          directory + " is no complete snapshot: " + error.message};
}

Result<SnapshotManifest> read_manifest(const std::string& directory) {
  const auto text = crypto::read_public_file(directory + kManifestFile);
  if (!text) return unreadable_file(directory, text.error());
  if (auto manifest = parse_manifest(text->view())) return *manifest;
  if (const std::size_t name = text->view().find("steward-snapshot-"); name != BytesView::npos) {
    const Status known = check_format_is_not_newer("the snapshot in " + directory,
                                                   text->view().substr(name), kSnapshotFormat);
    if (!known) return known.error();
  }
  return damaged_snapshot(directory,
                          fmt::format("manifest.json is not in the format {}", kSnapshotFormat));
}

Result<std::optional<SnapshotInfo>> read_snapshot_info(const std::string& directory,
                                                       const crypto::Digest& state) {
  const auto text = crypto::read_public_file(directory + kInfoFile);
  if (!text && text.error().code == ErrorCode::kNotFound) return std::optional<SnapshotInfo>();
  if (!text) return unreadable_file(directory, text.error());
  if (auto info = parse_snapshot_info(text->view(), state)) return info;
  return damaged_snapshot(directory, "info.json does not match its checksum");
}

Status check_copy(const std::string& directory, const std::string& path,
                  const crypto::Digest& digest) {
  const auto content = crypto::read_public_file(path);
  if (!content) return unreadable_file(directory, content.error());
  if (crypto::sha256(content->view()) == digest) return {};
  return damaged_snapshot(directory, path + " does not match its digest");
}

}  // namespace

Status check_restorable(PageKey key, BytesView content) {
  wire::ExecutionPage execution;
  if (key == state::kExecutionPage && execution.ParseFromString(Bytes(content))) {
    return state::check_snapshot_version(Rules(execution.rules()));
  }
  wire::RestoreProgress restore;
  const bool is_restoring = key == state::kRestorePage && restore.ParseFromString(Bytes(content)) &&
                            restore.phase() == wire::RestoreProgress::UNDER_WAY;
  if (is_restoring)
    return bad_input("the cluster is being restored: finish or cancel `steward restore` first");
  return {};
}

void warn_if_stale(bool may_be_stale) {
  if (!may_be_stale) return;
  process::remark(
      "warning: the cluster could not order updates when this snapshot was taken, so it may be "
      "stale: it may lack the newest writes\n");
}

bool keep_the_same_account(const AccountabilityConfig& a, const AccountabilityConfig& b) {
  return a.enabled == b.enabled &&
         (!a.enabled || (a.history == b.history && a.memory_bytes == b.memory_bytes));
}

// --- writing

Result<std::unique_ptr<SnapshotWriter>> SnapshotWriter::create(const std::string& directory) {
  const std::string target = directory.substr(0, directory.find_last_not_of('/') + 1);
  std::error_code ignored;
  if (target.empty() || std::filesystem::exists(std::filesystem::symlink_status(target, ignored))) {
    return bad_input(directory + " is there already, and is left as it is: name a new directory");
  }
  const std::string partial =
      fmt::format("{}.partial-{}", target, to_hex(crypto::SecretBytes::random(4).view()));
  if (Status made = crypto::make_new_directory(partial); !made) return made.error();
  std::unique_ptr<SnapshotWriter> writer(new SnapshotWriter(target, partial));
  if (Status made = writer->create_state_file(); !made) return made.error();
  return writer;
}

Status SnapshotWriter::create_state_file() {
  const std::string path = directory_ + kStateFile;
  if (Status made = crypto::write_new_file(path, "", crypto::kSecretFileMode); !made) return made;
  state_ = std::fopen(path.c_str(), "ab");
  if (state_ == nullptr) return process::cannot_write(path, errno);
  return {};
}

SnapshotWriter::~SnapshotWriter() {
  if (state_ != nullptr) (void)std::fclose(state_);
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

Status SnapshotWriter::add(BytesView piece) {
  Bytes framed;
  append_framed(framed, piece);
  if (std::fwrite(framed.data(), 1, framed.size(), state_) == framed.size()) return {};
  return process::cannot_write(directory_ + kStateFile, errno);
}

Status SnapshotWriter::begin_again(const crypto::Digest& digest, EarlierPieces& earlier) {
  const std::string path = directory_ + kStateFile;
  if (std::fclose(std::exchange(state_, nullptr)) != 0) return process::cannot_write(path, errno);
  earlier.keep(path, digest);
  if (std::remove(path.c_str()) != 0) return process::cannot_write(path, errno);
  return create_state_file();
}

Status SnapshotWriter::finish(const epochs::Chain& chain, const std::string& keys,
                              SnapshotManifest manifest, const SnapshotInfo& info) {
  if (std::fflush(state_) != 0 || ::fsync(fileno(state_)) != 0) {
    return process::cannot_write(directory_ + kStateFile, errno);
  }
  const auto public_keys = crypto::read_public_file(crypto::cluster_keys_path(keys));
  if (!public_keys) return public_keys.error();
  const std::string cluster_file = to_toml(chain.epochs().front()->config);
  manifest.cluster_file = crypto::sha256(cluster_file);
  manifest.keys_file = crypto::sha256(public_keys->view());
  const std::vector<std::pair<std::string, Bytes>> files = {
      {directory_ + kClusterFile, cluster_file},
      {crypto::cluster_keys_path(directory_), Bytes(public_keys->view())},
      {directory_ + kInfoFile, to_text(info, manifest.certificate.digest)},
      {directory_ + kManifestFile, to_text(manifest)}};
  for (const auto& [path, content] : files) {
    Status written = crypto::write_new_file(path, content, crypto::kSecretFileMode);
    if (!written) return written;
  }
  if (Status saved = process::save_chain(directory_ + kClusterFile, chain); !saved) return saved;
  if (std::rename(directory_.c_str(), target_.c_str()) != 0)
    return process::cannot_write(target_, errno);
  return storage::sync_directory(target_ + "/..");
}

// --- reading

Result<Snapshot> Snapshot::open(const std::string& directory) {
  const auto manifest = read_manifest(directory);
  if (!manifest) return manifest.error();
  for (const Status& copy :
       {check_copy(directory, directory + kClusterFile, manifest->cluster_file),
        check_copy(directory, crypto::cluster_keys_path(directory), manifest->keys_file)}) {
    if (!copy) return copy.error();
  }
  auto config = load_cluster_config(directory + kClusterFile);
  if (!config) return config.error();
  auto keys = process::load_keys_of(*config, directory);
  if (!keys) return keys.error();
  if (keys->directory.cluster_id() != manifest->cluster_id) {
    return damaged_snapshot(directory, "its keys are not those of its cluster");
  }
  Snapshot snapshot{directory, manifest->certificate, *std::move(config),
                    std::move(keys->directory), manifest->may_be_stale};
  const auto certified = snapshot.check_against(
      {snapshot.config, std::make_shared<crypto::KeyDirectory>(snapshot.keys)});
  if (!certified) return certified.error();
  snapshot.accountability = (*certified)->config.accountability;
  auto info = read_snapshot_info(directory, snapshot.certificate.digest);
  if (!info) return info.error();
  snapshot.info = *std::move(info);
  return snapshot;
}

Result<SnapshotSize> Snapshot::check_state(const state::SnapshotWalk::Visitor& visitor) const {
  SizeCounter counter(accountability, keys);
  if (Status whole = read("checking", counter.before(visitor)); !whole) return whole.error();
  if (!info || info->size == counter.size()) return counter.size();
  return damaged_snapshot(directory, "the size in info.json is not that of the state");
}

Result<epochs::EpochPtr> Snapshot::check_against(const epochs::Chain& known) const {
  epochs::Chain chain(known.epochs().front()->config, known.epochs().front()->keys);
  if (keys.cluster_id().view() != chain.cluster_id()) {
    return bad_input(
        fmt::format("the snapshot in {} is of cluster '{}' with the id {}, and the keys are of "
                    "'{}' with the id "
                    "{}: see --cluster and --keys",
                    directory, config.name, keys.cluster_id().hex(), chain.current().config.name,
                    to_hex(chain.cluster_id())));
  }
  if (!process::extend_from_file(directory + kClusterFile, chain)) {
    return damaged_snapshot(directory, "its chain file is not that of its cluster");
  }
  const ClusterConfig& trusted = chain.current().config;
  const crypto::KeyDirectory& of_cluster = *chain.current().keys;
  if (!keep_the_same_account(config.accountability,
                             chain.epochs().front()->config.accountability)) {
    return damaged_snapshot(directory, "its settings of accountability are not the cluster's");
  }
  for (const auto& [signer, signature] : certificate.signatures) {
    if (is_signed_by(trusted, of_cluster, certificate, signer, signature)) continue;
    return damaged_snapshot(
        directory,
        "the signature of server " + process::labels_of(chain.current(), {signer}) + " is wrong");
  }
  if (!has_enough_signers(trusted, certificate)) {
    return damaged_snapshot(directory, "too few servers have signed it");
  }
  if (const auto reason = why_outside_epoch(known, chain, certificate.sequence)) {
    return damaged_snapshot(directory, *reason);
  }
  return chain.epochs().back();
}

Status Snapshot::read(const std::string& activity, state::SnapshotWalk::Visitor visitor,
                      const std::function<Status()>& after_piece) const {
  const std::string path = directory + kStateFile;
  const auto unreadable = [&path] {
    return Error{ErrorCode::kIo, fmt::format("cannot read {}: {}", path, std::strerror(errno))};
  };
  std::ifstream file(path, std::ios::binary);
  if (!file) return unreadable();
  Status status;
  visitor.page = [&status, next = visitor.page](PageKey key, BytesView content) {
    status = check_restorable(key, content);
    if (next) next(key, content);
  };
  state::SnapshotWalk walk(certificate.digest, std::move(visitor));
  WalkProgress progress(activity);
  std::uint64_t offset = 0;
  for (Bytes piece; !walk.is_complete(); offset += sizeof(std::uint32_t) + piece.size()) {
    if (!read_piece(file, piece) || !walk.take(piece)) {
      if (file.bad()) return unreadable();
      return damaged_snapshot(directory,
                              fmt::format("the state is cut off or changed after byte {}", offset));
    }
    if (status && after_piece) status = after_piece();
    if (!status) return status;
    progress.show(walk);
  }
  if (file.peek() == std::ifstream::traits_type::eof()) return {};
  return damaged_snapshot(directory,
                          fmt::format("the state goes on after its end at byte {}", offset));
}

}  // namespace steward::cli
