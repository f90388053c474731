#include "cli/cluster/host_archive.h"

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>

namespace steward::cli {
namespace {

using Path = std::filesystem::path;

// Only these are members, and no folder above them: unpacking would change its owner and mode.
Status append_members(const Path& archive, const Path& root, const std::string& owner,
                      const std::vector<std::string>& members) {
  if (members.empty()) return {};
  // Where the owner is not known, they are root's.
  std::vector<std::string> words = {"tar",     "--append",   "--force-local", "--no-unquote",
                                    "--file",  archive,      "--directory",   root,
                                    "--owner", owner + ":0", "--group",       owner + ":0"};
  words.insert(words.end(), members.begin(), members.end());
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  pid_t tar = 0;
  int status = 0;
  if (::posix_spawnp(&tar, "tar", nullptr, nullptr, arguments.data(), environ) == 0 &&
      ::waitpid(tar, &status, 0) == tar && status == 0)
    return {};
  return Error{ErrorCode::kIo,
               "cannot write " + archive.string() + ": that needs GNU tar, and room on the disk"};
}

void write_public(const Path& path, const std::string& text) {
  std::ofstream file(path);
  if (!(file << text).flush()) throw std::system_error(errno, std::generic_category(), path);
  std::filesystem::permissions(path, std::filesystem::perms(0644));
}

}  // namespace

Status write_host_archive(const Path& archive, const std::string& cluster_file,
                          const std::vector<Party>& parties, const Path& ceremony) {
  const Path root = ceremony / archive.filename();
  std::vector<std::string> of_root;
  std::vector<std::string> of_service;
  const auto add = [&root](std::vector<std::string>& members, const std::string& name) {
    std::filesystem::create_directories((root / name).parent_path());
    return root / members.emplace_back(name);
  };
  write_public(add(of_root, "etc/steward/cluster.toml"), cluster_file);
  for (const auto& [keys, kind, instance, environment] : parties) {
    if (kind.empty()) {
      std::filesystem::rename(ceremony / keys, add(of_root, "etc/steward/" + keys));
      continue;
    }
    // Not under /etc: a server writes its share anew.
    const Path home = add(of_service, "var/lib/steward/" + kind + "-" + instance);
    std::filesystem::create_directory(home);
    std::filesystem::rename(ceremony / keys, home / "keys");
    write_public(add(of_root, "etc/steward/" + kind + "-" + instance + ".env"), environment);
    const std::string unit = "steward-" + kind + "@";
    std::filesystem::create_symlink(
        "/usr/lib/systemd/system/" + unit + ".service",
        add(of_root, "etc/systemd/system/steward.target.wants/" + unit + instance + ".service"));
  }
  const Status written = append_members(archive, root, "root", of_root);
  return written ? append_members(archive, root, "steward", of_service) : written;
}

}  // namespace steward::cli
