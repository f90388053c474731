#include "cli/install/machine.h"

#include <fmt/ranges.h>
#include <pwd.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <utility>

#include "crypto/key_file_io.h"
#include "process/output.h"
#include "protocol/epochs/chain_size.h"

namespace steward::cli {
namespace {

constexpr const char* kServiceUser = "steward";

std::optional<FileOwner> service_user_in(const std::string& passwd_file) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(passwd_file.c_str(), "re"),
                                                             &std::fclose);
  if (!file) return std::nullopt;
  while (const passwd* user = ::fgetpwent(file.get())) {
    if (std::string_view(user->pw_name) == kServiceUser)
      return FileOwner{user->pw_uid, user->pw_gid};
  }
  return std::nullopt;
}

// The folder of the party to which this entry of /etc/steward or /var/lib/steward belongs.
std::optional<std::string> folder_of_entry(const Directory& directory, std::string name) {
  const auto inside = directory.child(name);
  // A mount point remains after its party was erased.
  if (inside && inside->names().empty()) return std::nullopt;
  if (!inside && name.ends_with(".env"))
    name.erase(name.rfind('.'));
  else if (!inside && inside.error().code != ErrorCode::kPermission)
    return std::nullopt;
  return party_of_folder(name) ? std::optional(name) : std::nullopt;
}

void read_keys(const Directory& folder, Party& party) {
  for (const char* file : {"cluster.pub", "cluster.chain", "server.key", "client.key"}) {
    auto content = folder.read(file, epochs::kMaxChainBytes);
    if (content) party.keys[file] = std::move(*content);
  }
}

}  // namespace

Machine::Machine(std::string root) : root_(std::move(root)) {
  while (root_.ends_with('/')) root_.pop_back();
}

Result<Directory> Machine::open(const std::string& relative) const {
  return Directory::open(path(relative));
}

Result<Directory> Machine::make(const std::string& relative) const {
  std::error_code failed;
  std::filesystem::create_directories(path(relative), failed);
  if (!failed) return open(relative);
  Error error = process::cannot_write(path(relative), failed.value());
  if (failed == std::errc::permission_denied) error.message += "; run the command as root";
  return error;
}

// The administrator may have made it a symbolic link.
std::optional<Bytes> Machine::setting(const std::string& file) const {
  std::ifstream in(path(kSettingsDirectory) + "/" + file, std::ios::binary);
  std::ostringstream content;
  if (!in) return std::nullopt;
  content << in.rdbuf();
  return content.str();
}

Result<Directory> Machine::key_folder(const Party& party) const {
  const auto above = open(party.is_client() ? kSettingsDirectory : kHomesDirectory);
  if (!above) return above.error();
  const auto home = above->child(party.folder());
  return !home || party.is_client() ? home : home->child("keys");
}

Result<std::vector<Party>> Machine::parties() const {
  std::set<std::string> folders;
  for (const char* relative : {kSettingsDirectory, kHomesDirectory}) {
    const auto directory = open(relative);
    if (!directory && directory.error().code != ErrorCode::kNotFound) return directory.error();
    for (const std::string& name : directory ? directory->names() : std::vector<std::string>()) {
      if (const auto folder = folder_of_entry(*directory, name)) folders.insert(*folder);
    }
  }
  std::vector<Party> parties;
  for (const std::string& folder : folders) {
    Party& party = parties.emplace_back(party_of_folder(folder).value());
    party.environment = setting(folder + ".env").value_or("");
    const auto keys = key_folder(party);
    if (!keys && keys.error().code == ErrorCode::kPermission) return keys.error();
    if (keys) read_keys(*keys, party);
  }
  return parties;
}

Result<std::optional<FileOwner>> Machine::service_user() const {
  if (::geteuid() != 0) return std::optional<FileOwner>();
  if (!root_.empty()) return service_user_in(path("etc/passwd"));
  if (const passwd* user = ::getpwnam(kServiceUser)) {
    return std::optional(FileOwner{user->pw_uid, user->pw_gid});
  }
  return bad_input(
      "there is no user steward: install the package, run `setup` of the relocatable archive, or "
      "run systemd-sysusers");
}

bool Machine::runs_systemd() const {
  return root_.empty() && ::access("/run/systemd/system", F_OK) == 0;
}

Status Machine::enable(const Party& party, const std::string& permanent_name) const {
  if (party.is_member()) {
    const auto drop_ins = make(fmt::format("{}/{}.d", kUnitsDirectory, party.unit()));
    if (!drop_ins) return drop_ins.error();
    Status named =
        drop_ins->replace(kNameDropIn, party.name_drop_in(permanent_name), crypto::kPublicFileMode);
    if (!named) return named;
  }
  const auto wanted = make(kWantedDirectory);
  return wanted ? wanted->add_link(party.unit(), party.unit_template()) : wanted.error();
}

Status Machine::erase(const std::string& directory, const std::string& name) const {
  const auto opened = open(directory);
  if (opened) return opened->erase(name);
  return opened.error().code == ErrorCode::kNotFound ? Status() : opened.error();
}

Status Machine::disable(const Party& party) const { return erase(kWantedDirectory, party.unit()); }

bool Machine::is_enabled(const Party& party) const {
  const auto wanted = open(kWantedDirectory);
  return wanted && wanted->has(party.unit());
}

bool Machine::was_disabled(const Party& member) const {
  const auto drop_ins = open(fmt::format("{}/{}.d", kUnitsDirectory, member.unit()));
  return drop_ins && drop_ins->has(kNameDropIn) && !is_enabled(member);
}

Status Machine::remove_unit(const Party& party) const {
  if (Status disabled = disable(party); !disabled) return disabled;
  const std::string drop_ins = fmt::format("{}/{}.d", kUnitsDirectory, party.unit());
  Status erased = erase(drop_ins, kNameDropIn);
  ::rmdir(path(drop_ins).c_str());  // It stays if the administrator has files there.
  return erased;
}

void add_root_option(process::Verb verb, std::string& root) {
  verb.add_option("--root", root,
                  "Work below this directory instead of /, and start or stop nothing")
      .not_empty();
}

Status systemctl(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "systemctl");
  std::vector<char*> words;
  words.reserve(arguments.size() + 1);
  for (std::string& argument : arguments) words.push_back(argument.data());
  words.push_back(nullptr);
  process::flush_answer();
  pid_t child = 0;
  int status = 0;
  if (::posix_spawnp(&child, "systemctl", nullptr, nullptr, words.data(), environ) == 0 &&
      ::waitpid(child, &status, 0) == child && status == 0) {
    return {};
  }
  return Error{ErrorCode::kIo, fmt::format("`{}` has failed", fmt::join(arguments, " "))};
}

}  // namespace steward::cli
