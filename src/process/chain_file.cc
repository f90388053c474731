#include "process/chain_file.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <utility>

#include "crypto/key_file_io.h"
#include "process/cluster_keys.h"
#include "process/output.h"
#include "protocol/epochs/chain_size.h"

namespace steward::process {
namespace {

constexpr const char* kInKeyFolder = "/cluster";  // in place of a cluster file's name

// Empty if there is no file.
Result<Bytes> read_chain_file(const std::string& path) {
  std::error_code failed;
  const std::uintmax_t size = std::filesystem::file_size(path, failed);
  if (failed == std::errc::no_such_file_or_directory) return Bytes();
  if (failed) return Error{ErrorCode::kIo, "cannot read " + path + ": " + failed.message()};
  if (size > epochs::kMaxChainBytes) return bad_input(path + " is too large for a chain file");
  std::ifstream file(path, std::ios::binary);
  if (!file) return Error{ErrorCode::kPermission, "cannot open " + path};
  return Bytes(std::istreambuf_iterator<char>(file), {});
}

// Whether the file has all epochs of `chain`. Links are verified only if they differ from those of
// `chain` in more than the choice of votes, which each member makes for itself.
bool holds_as_much(const std::string& path, const epochs::Chain& chain) {
  const std::uint32_t links = chain.current().number;
  if (links == 0) return true;
  epochs::Chain saved(chain.epochs().front()->config, chain.epochs().front()->keys);
  const auto content = read_chain_file(path);
  wire::EpochChain file;
  if (!content || !content->starts_with(saved.to_file()) || !file.ParseFromString(*content) ||
      std::cmp_less(file.links_size(), links)) {
    return false;
  }
  for (std::uint32_t i = 0; i < links; ++i) {
    const wire::EpochLink& own = chain.epochs()[i + 1]->link;
    const wire::EpochLink& other = file.links(static_cast<int>(i));
    if (own.change().change() == other.change().change() &&
        own.end().SerializeAsString() == other.end().SerializeAsString()) {
      continue;
    }
    (void)saved.take_file(*content);
    return saved.current().number >= links;
  }
  return true;
}

}  // namespace

std::string chain_path(const std::string& cluster_file) {
  std::filesystem::path path = cluster_file;
  return path.extension() == ".toml" ? path.replace_extension(".chain").string()
                                     : cluster_file + ".chain";
}

Result<epochs::Chain> load_first_epoch(const ClusterConfig& first, const std::string& keys) {
  auto cluster = load_keys_of(first, keys);
  if (!cluster) return cluster.error();
  return epochs::Chain(first,
                       std::make_shared<crypto::KeyDirectory>(std::move(cluster->directory)));
}

Status extend_from_file(const std::string& cluster_file, epochs::Chain& chain) {
  const std::string path = chain_path(cluster_file);
  const auto content = read_chain_file(path);
  if (!content) return content.error();
  const Status taken = content->empty() ? Status() : chain.take_file(*content);
  if (taken) return {};
  return bad_input(path + " is damaged or belongs to another cluster (" + taken.error().message +
                   "): remove it, or replace it with a copy from another machine");
}

Status save_chain(const std::string& cluster_file, const epochs::Chain& chain) {
  const std::string path = chain_path(cluster_file);
  if (holds_as_much(path, chain)) return {};
  const std::string draft = path + ".new-" + to_hex(crypto::SecretBytes::random(4).view());
  Status written = crypto::write_new_file(draft, chain.to_file(), crypto::kPublicFileMode);
  if (!written || std::rename(draft.c_str(), path.c_str()) == 0) return written;
  const Error error = cannot_write(path, errno);
  (void)std::remove(draft.c_str());
  return error;
}

Status ChainFiles::extend(epochs::Chain& chain) const {
  if (Status extended = extend_from_file(cluster_file, chain); !extended) return extended;
  return extend_from_file(key_folder + kInKeyFolder, chain);
}

Status ChainFiles::save(const epochs::Chain& chain) const {
  Status saved = save_chain(cluster_file, chain);
  return saved || save_in_key_folder(key_folder, chain) ? Status() : saved;
}

std::string ChainFiles::path() const {
  std::error_code ignored;
  const bool is_beside = std::filesystem::exists(chain_path(cluster_file), ignored);
  return chain_path(is_beside ? cluster_file : key_folder + kInKeyFolder);
}

Status save_in_key_folder(const std::string& folder, const epochs::Chain& chain) {
  return save_chain(folder + kInKeyFolder, chain);
}

Result<ClusterConfig> peek_at_config(const std::string& cluster_file) {
  const auto content = read_chain_file(chain_path(cluster_file));
  if (auto newest = content ? epochs::peek_at_config(*content) : std::nullopt) return *newest;
  return load_cluster_config(cluster_file);
}

}  // namespace steward::process
