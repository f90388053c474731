#include "cli/reconfigure/key_folders.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>

#include "crypto/key_files.h"
#include "process/chain_file.h"

namespace steward::cli {
namespace {

// A party refuses to start with the chain of another cluster.
bool is_key_folder_of(const epochs::Chain& chain, const std::string& folder) {
  std::error_code ignored;
  if (!std::filesystem::exists(crypto::server_key_path(folder), ignored) &&
      !std::filesystem::exists(crypto::client_key_path(folder), ignored)) {
    return false;
  }
  const auto its = process::load_first_epoch(chain.epochs().front()->config, folder);
  return its && its->cluster_id() == chain.cluster_id();
}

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

UpdatedFolders save_chain_in_key_folders(const std::string& directory, const epochs::Chain& chain) {
  std::set<std::string> folders;
  std::error_code failed;
  std::filesystem::directory_iterator entry(directory, failed);
  for (; !failed && entry != std::filesystem::directory_iterator(); entry.increment(failed)) {
    if (is_key_folder_of(chain, entry->path())) folders.insert(entry->path());
  }
  UpdatedFolders updated;
  if (failed) updated.errors.push_back("cannot search " + directory + ": " + failed.message());
  for (const std::string& folder : folders) {
    if (const Status saved = update_folder(folder, chain)) {
      updated.folders.push_back(folder);
    } else {
      updated.errors.push_back(saved.error().message);
    }
  }
  return updated;
}

}  // namespace steward::cli
