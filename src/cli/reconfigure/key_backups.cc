#include "cli/reconfigure/key_backups.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <set>
#include <system_error>

#include "crypto/key_files.h"
#include "process/chain_file.h"
#include "process/output.h"

namespace steward::cli {
namespace {

// An unpacked archive of `steward init` has its key folders five levels down.
constexpr int kDepthOfBackups = 8;

class KeyFolderSearch {
 public:
  explicit KeyFolderSearch(const epochs::Chain& chain) : chain_(chain) {}

  // Looks at `directory`, and at `depth` levels below it. A symbolic link there may name a key
  // folder, but the search does not go on below it.
  void search(const std::filesystem::path& directory, int depth) {
    std::error_code failed;
    if (is_key_folder(directory.string()) &&
        seen_.insert(std::filesystem::canonical(directory, failed)).second) {
      folders_.insert(directory.string());
    }
    if (depth == 0) return;
    std::filesystem::directory_iterator entry(directory, failed);
    for (; !failed && entry != std::filesystem::directory_iterator(); entry.increment(failed)) {
      std::error_code ignored;
      if (!entry->is_directory(ignored)) continue;
      search(entry->path(), entry->is_symlink(ignored) ? 0 : depth - 1);
    }
    if (failed) {
      errors_.push_back(fmt::format("cannot search {}: {}", directory.string(), failed.message()));
    }
  }

  const std::set<std::string>& folders() const { return folders_; }
  const std::vector<std::string>& errors() const { return errors_; }

 private:
  // A party refuses to start with the chain of another cluster.
  bool is_key_folder(const std::string& folder) const {
    std::error_code ignored;
    if (!std::filesystem::exists(crypto::server_key_path(folder), ignored) &&
        !std::filesystem::exists(crypto::client_key_path(folder), ignored)) {
      return false;
    }
    const auto its = process::load_first_epoch(chain_.epochs().front()->config, folder);
    return its && its->cluster_id() == chain_.cluster_id();
  }

  const epochs::Chain& chain_;
  std::set<std::string> folders_;
  std::set<std::filesystem::path> seen_;  // the same folders, by their canonical names
  std::vector<std::string> errors_;
};

// A file that cannot be read, or that tells of other changes, may be the only copy of its links.
Status update_folder(const std::string& folder, const epochs::Chain& chain) {
  epochs::Chain its(chain.epochs().front()->config, chain.epochs().front()->keys);
  if (Status read = process::extend_from_file(folder + "/cluster.toml", its); !read) return read;
  const std::uint32_t common = std::min(its.current().number, chain.current().number);
  if (its.epochs()[common]->link.change().change() !=
      chain.epochs()[common]->link.change().change()) {
    return bad_input(folder + " has a chain file with other changes");
  }
  return process::save_in_key_folder(folder, chain);
}

}  // namespace

bool has_grown_from_one_site(const epochs::Chain& chain, std::uint32_t number) {
  const epochs::Epoch& before = *chain.epochs().at(number - 1);
  return before.config.sites.size() == 1 &&
         chain.epochs().at(number)->members().size() > before.members().size();
}

Status check_key_backups(const std::vector<std::string>& backups, const epochs::Chain& chain) {
  for (const std::string& backup : backups) {
    KeyFolderSearch found(chain);
    found.search(backup, kDepthOfBackups);
    if (!found.errors().empty()) return bad_input("--key-backup: " + found.errors().front());
    if (found.folders().empty()) {
      return bad_input(fmt::format(
          "--key-backup {} holds no key folder of this cluster: give a directory with folders "
          "such as server-0-0, and unpack any archives first",
          backup));
    }
    for (const std::string& folder : found.folders()) {
      if (::access(folder.c_str(), W_OK) != 0) return process::cannot_write(folder, errno);
    }
  }
  return {};
}

UpdatedFolders update_key_backups(const std::vector<std::string>& backups,
                                  const std::optional<std::string>& ceremony,
                                  const epochs::Chain& chain) {
  KeyFolderSearch found(chain);
  for (const std::string& backup : backups) found.search(backup, kDepthOfBackups);
  if (ceremony) found.search(*ceremony, 1);
  UpdatedFolders updated{{}, found.errors()};
  for (const std::string& folder : found.folders()) {
    if (const Status saved = update_folder(folder, chain)) {
      updated.folders.push_back(folder);
    } else {
      updated.errors.push_back(saved.error().message);
    }
  }
  return updated;
}

}  // namespace steward::cli
