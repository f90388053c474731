#include "cli/install/host_archive.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <set>

#include "cli/client/presentable.h"
#include "cli/install/metrics_plan.h"
#include "cli/install/tar.h"
#include "common/escapes.h"
#include "crypto/key_file_io.h"
#include "crypto/key_files.h"
#include "crypto/sha256.h"

namespace steward::cli {
namespace {

using MemberType = TarMember::Type;

bool is_key_file_name(const std::string& file) {
  const bool is_share =
      file.starts_with("site") && file.ends_with(".share") && crypto::is_key_name(file);
  return is_share || file == "cluster.pub" || file == "cluster.chain" || file == "server.key" ||
         file == "client.key" || file == "invitation";
}

// The directories above a party's own are no members, because tar would change their modes.
void add_tar_members(const Party& party, std::vector<TarMember>& members) {
  const std::string owner = party.is_client() ? "root" : "steward";
  const bool has_unit = !party.environment.empty();
  if (has_unit) {
    members.push_back({fmt::format("{}/{}", kHomesDirectory, party.folder()),
                       MemberType::kDirectory, "", 0700, owner});
  }
  if (has_unit || party.is_client()) {
    members.push_back({party.key_folder(), MemberType::kDirectory, "", 0700, owner});
  }
  for (const auto& [file, content] : party.keys) {
    members.push_back({fmt::format("{}/{}", party.key_folder(), file), MemberType::kFile, content,
                       mode_of_key_file(file), owner});
  }
  if (!has_unit) return;
  members.push_back({fmt::format("{}/{}.env", kSettingsDirectory, party.folder()),
                     MemberType::kFile, party.environment});
  if (party.is_member()) {
    members.push_back({fmt::format("{}/{}.d/{}", kUnitsDirectory, party.unit(), kNameDropIn),
                       MemberType::kFile, party.name_drop_in(party.variable("NAME"))});
  }
  members.push_back({fmt::format("{}/{}", kWantedDirectory, party.unit()),
                     MemberType::kSymbolicLink, party.unit_template(), 0777});
}

// Takes what a member says. Its other members and the safety of its path are checked afterwards.
void take_tar_member(const TarMember& member, HostArchive& archive,
                     std::map<std::string, Party>& parties) {
  if (member.type != MemberType::kFile) return;
  const std::filesystem::path path = member.path;
  const std::filesystem::path above = path.parent_path();
  const bool is_setting = above == kSettingsDirectory;
  if (is_setting && is_shared_setting(path.filename())) {
    archive.settings[path.filename()] = member.content;
    return;
  }
  const std::filesystem::path home = above.filename() == "keys" ? above.parent_path() : above;
  const auto named = party_of_folder(is_setting ? path.stem() : home.filename());
  if (!named) return;
  Party& party = parties.try_emplace(named->folder(), *named).first->second;
  if (is_setting && !party.is_client()) party.environment = member.content;
  if (!is_setting && is_key_file_name(path.filename()))
    party.keys[path.filename()] = member.content;
}

std::vector<TarMember> tar_members_of(const HostArchive& archive) {
  std::vector<TarMember> members;
  members.reserve(archive.settings.size());
  for (const auto& [file, content] : archive.settings) {
    members.push_back({fmt::format("{}/{}", kSettingsDirectory, file), MemberType::kFile, content});
  }
  for (const Party& party : archive.parties) add_tar_members(party, members);
  return members;
}

// Tar adds these when it packs an unpacked archive again.
std::set<std::string> directories_above(const std::map<std::string, TarMember>& members) {
  std::set<std::string> directories = {"."};
  for (const auto& [path, member] : members) {
    for (auto end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1)) {
      directories.insert(path.substr(0, end));
    }
  }
  return directories;
}

bool is_nested_cluster_file(const TarMember& member) {
  return member.path.ends_with(fmt::format("/{}/cluster.toml", kSettingsDirectory));
}

}  // namespace

Bytes encode_archive(const HostArchive& archive) { return encode_tar(tar_members_of(archive)); }

Result<HostArchive> decode_archive(BytesView tar) {
  const auto members = decode_tar(tar);
  if (!members) return members.error();
  HostArchive archive;
  std::map<std::string, Party> parties;
  for (const TarMember& member : *members) take_tar_member(member, archive, parties);
  if (archive.settings.empty() && std::ranges::any_of(*members, is_nested_cluster_file)) {
    return bad_input(
        "its files are inside a folder, so pack it with `tar -C FOLDER -cf ARCHIVE .`");
  }
  for (auto& [folder, party] : parties) archive.parties.push_back(std::move(party));
  std::map<std::string, TarMember> expected;
  for (const TarMember& member : tar_members_of(archive)) expected.emplace(member.path, member);
  const std::set<std::string> directories = directories_above(expected);
  for (const TarMember& member : *members) {
    if (member.type == MemberType::kDirectory && directories.contains(member.path)) continue;
    const auto own = expected.find(member.path);
    if (own == expected.end() || own->second.type != member.type ||
        (member.type == MemberType::kSymbolicLink && own->second.content != member.content)) {
      return bad_input("it has the unexpected member " + presentable(member.path));
    }
    expected.erase(own);
  }
  if (!archive.settings.contains("cluster.toml") || archive.parties.empty()) {
    return bad_input("it lacks the cluster file or the keys");
  }
  return archive;
}

bool is_shared_setting(const std::string& file) {
  return file == "cluster.toml" || file == "cluster.chain" || file == kMetricsPlanFile ||
         file == kTargetsFile;
}

unsigned mode_of_key_file(const std::string& file) {
  const bool is_secret = file.ends_with(".key") || file.ends_with(".share");
  return is_secret ? crypto::kSecretFileMode : crypto::kPublicFileMode;
}

Status read_key_files(const std::string& folder, const std::vector<std::string>& files,
                      Party& party) {
  for (const std::string& file : files) {
    const auto content = crypto::read_public_file(fmt::format("{}/{}", folder, file));
    if (!content) return content.error();
    party.keys[file] = content->view();
  }
  return {};
}

std::string archive_of_host(std::string host) {
  for (char& c : host) {
    const auto byte = static_cast<unsigned char>(c);
    c = std::isalnum(byte) != 0 || c == '.' || c == '-' ? static_cast<char>(std::tolower(byte))
                                                        : '_';
  }
  // A file name has at most 255 bytes. A shortened host is longer than any that is kept whole.
  constexpr std::size_t kLongestWhole = 160;
  if (host.size() > kLongestWhole) {
    host = host.substr(0, kLongestWhole) + "-" + crypto::sha256(host).hex();
  }
  return "host-" + host + ".tar";
}

std::string install_command(const std::string& path, const std::string& host) {
  return fmt::format("ssh root@{} steward install - < {}", shell_word(host), shell_word(path));
}

}  // namespace steward::cli
