#include "process/chain_file.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <utility>

#include "crypto/key_file_io.h"
#include "process/cluster_keys.h"
#include "process/output.h"

namespace steward::process {
namespace {

constexpr std::uintmax_t kMaxChainFileBytes = 256 << 20;
constexpr const char* kInKeyFolder = "/cluster";  // in place of a cluster file's name

// Empty if there is no file.
Result<Bytes> read_chain_file(const std::string& path) {
  std::error_code failed;
  const std::uintmax_t size = std::filesystem::file_size(path, failed);
  if (failed == std::errc::no_such_file_or_directory) return Bytes();
  if (failed) return Error{ErrorCode::kIo, "cannot read " + path + ": " + failed.message()};
  if (size > kMaxChainFileBytes) return bad_input(path + " is too large for a chain file");
  std::ifstream file(path, std::ios::binary);
  if (!file) return Error{ErrorCode::kPermission, "cannot open " + path};
  return Bytes(std::istreambuf_iterator<char>(file), {});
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
  epochs::Chain saved(chain.epochs().front()->config, chain.epochs().front()->keys);
  (void)extend_from_file(cluster_file, saved);
  if (saved.current().number >= chain.current().number) return {};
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
