#include "process/server_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <ranges>
#include <vector>

#include "config/address.h"
#include "crypto/fingerprint.h"
#include "crypto/key_files.h"
#include "process/installed.h"
#include "process/server_number.h"
#include "wire/server_label.h"

namespace steward::process {
namespace {

std::string in_lower_case(std::string text) {
  for (char& one : text) one = static_cast<char>(std::tolower(static_cast<unsigned char>(one)));
  return text;
}

bool has_digits_of(const std::string& name, BytesView key) {
  return in_lower_case(name).ends_with(crypto::server_name("", key));
}

// `site` is the number that --site may give for the site `site_name`.
Status check_typed_site(const TypedServer& typed, const std::string& site_name, SiteId site) {
  if (typed.site.empty()) return {};
  const auto number = whole_number(typed.site);
  if (number ? *number == site : in_lower_case(typed.site) == in_lower_case(site_name)) return {};
  return bad_input(fmt::format("--site {}: server {} belongs to site {}; leave out --site",
                               typed.site, typed.server, site_name));
}

// The names of the key folders that are in `directory`, in a fixed order.
std::vector<std::string> server_folders_in(const std::string& directory) {
  std::vector<std::string> folders;
  std::error_code failed;
  for (std::filesystem::directory_iterator entry(directory, failed), end; !failed && entry != end;
       entry.increment(failed)) {
    const std::string name = entry->path().filename();
    if (name.starts_with("server-") || name.starts_with("trusted-")) folders.push_back(name);
  }
  std::ranges::sort(folders);
  return folders;
}

Result<ServerFolder> read_server_folder(std::string path) {
  std::error_code failed;
  if (!std::filesystem::exists(crypto::server_key_path(path), failed)) path += "/keys";
  const auto id = number_of_server_key(path);
  if (!id) return id.error();
  return ServerFolder{std::move(path), *id};
}

// cluster.pub lists the keys of the first epoch, so only a later key has to be opened.
bool holds_key_of(const ServerFolder& folder, const std::string& name,
                  const crypto::Unlock& unlock) {
  const auto cluster = crypto::load_cluster_keys(crypto::cluster_keys_path(folder.path));
  if (!cluster) return false;
  if (crypto::is_joining_key(crypto::server_key_path(folder.path))) {
    const auto identity = crypto::load_server_identity(folder.path, *cluster, unlock);
    return identity && has_digits_of(name, identity->signer->public_key());
  }
  const std::vector<crypto::SiteKeys>& sites = cluster->directory.sites;
  const auto [site, server] = folder.id;
  return site < sites.size() && server < sites[site].members() &&
         has_digits_of(name, sites[site].member(server));
}

}  // namespace

Result<epochs::Member> member_named(const epochs::Chain& chain, const std::string& name,
                                    const std::string& option) {
  const epochs::Epoch& now = chain.current();
  for (const epochs::EpochPtr& epoch : std::views::reverse(chain.epochs())) {
    const auto member = epoch->member_named(name);
    if (!member) continue;
    if (epoch->number == now.number) return *member;
    return bad_input(fmt::format(
        "{} {}: that server, which was at {}, was removed in epoch {}; see `steward cluster "
        "history`",
        option, name, config::address_text(member->address), epoch->number + 1));
  }
  std::vector<std::string> labels;
  const std::optional<ServerId> number = server_number(name);
  for (const epochs::Member& member : now.members()) {
    if (member.id == number) return member;
    labels.push_back(member.label());
  }
  return Error{ErrorCode::kNotFound,
               fmt::format("{} {}: no server has that {}; give one of\n  {}", option, name,
                           number ? "number" : "name", fmt::join(labels, "\n  "))};
}

Result<epochs::Member> member_named(const epochs::Chain& chain, const TypedServer& typed) {
  auto member = member_named(chain, typed.server, "--server");
  if (!member) return member;
  if (Status same = check_typed_site(typed, member->site, member->id.site); !same) {
    return same.error();
  }
  return member;
}

std::optional<std::string> warning_about_number(const epochs::Chain& chain,
                                                const TypedServer& typed,
                                                const epochs::Member& member) {
  const bool has_both_numbers = server_number(typed.server) == member.id;
  if (!has_both_numbers && !whole_number(typed.server)) return std::nullopt;
  const std::string site_option = typed.site.empty() ? "" : "--site " + typed.site + " ";
  const bool has_site_number = has_both_numbers || whole_number(typed.site).has_value();
  for (const epochs::EpochPtr& epoch : std::views::reverse(chain.epochs())) {
    const std::vector<epochs::Member> members = epoch->members();
    const auto earlier = std::ranges::find_if(members, [&](const epochs::Member& one) {
      const bool is_of_site =
          has_site_number ? one.id.site == member.id.site : one.site == member.site;
      return is_of_site && one.id.server == member.id.server && one.key != member.key;
    });
    if (earlier == members.end()) continue;
    return fmt::format(
        "{}--server {} now means {}, but in epoch {} it meant {}; a server's name never "
        "changes, so prefer --server NAME",
        site_option, typed.server, member.label(), epoch->number, earlier->label());
  }
  return std::nullopt;
}

std::optional<std::string> warning_about_site_number(const epochs::Chain& chain,
                                                     const std::string& typed) {
  const auto number = whole_number(typed);
  const std::vector<SiteConfig>& sites = chain.current().config.sites;
  if (!number || *number >= sites.size()) return std::nullopt;
  for (const epochs::EpochPtr& epoch : std::views::reverse(chain.epochs())) {
    const std::vector<SiteConfig>& earlier = epoch->config.sites;
    if (*number >= earlier.size() || earlier[*number].name == sites[*number].name) continue;
    return fmt::format("--site {} now means {}, but in epoch {} it meant {}; prefer --site NAME",
                       typed, sites[*number].name, epoch->number, earlier[*number].name);
  }
  return std::nullopt;
}

std::string labels_of(const epochs::Epoch& epoch, const std::set<ServerId>& servers) {
  std::string text;
  for (const ServerId id : servers) {
    text += (text.empty() ? "" : ", ") + wire::server_label(epoch.config, *epoch.keys, id);
  }
  return text;
}

Result<ServerFolder> find_named_folder(const std::string& directory, const std::string& name,
                                       const crypto::Unlock& unlock) {
  const std::filesystem::path parent = directory;
  std::error_code failed;
  if (std::filesystem::exists(crypto::server_key_path(directory), failed)) {
    return read_server_folder(directory);
  }
  const std::vector<std::string> folders = server_folders_in(directory);
  for (const std::string& folder : folders) {
    if (in_lower_case(folder.substr(folder.find('-') + 1)) == in_lower_case(name)) {
      return read_server_folder(parent / folder);
    }
  }
  for (const std::string& folder : folders) {
    auto found = read_server_folder(parent / folder);
    if (found && holds_key_of(*found, name, unlock)) return found;
  }
  return Error{
      ErrorCode::kNotFound,
      fmt::format("--server {}: this user can read no key of a server with that name in {}", name,
                  directory)};
}

Status check_own_name(const TypedServer& typed, BytesView key, ServerId made_as,
                      const std::optional<epochs::Seat>& seat) {
  if (!typed.is_name) return {};
  // Loading the key has checked such a number.
  if (server_number(typed.server)) {
    const std::string site =
        seat ? seat->epoch->member(seat->id).site : std::to_string(made_as.site);
    return check_typed_site(typed, site, made_as.site);
  }
  const auto mismatch = [&typed](const std::string& owner) {
    return bad_input(
        fmt::format("--server {}: the key in --keys is that of {}; correct one of the "
                    "two options",
                    typed.server, owner));
  };
  if (!seat) {
    if (has_digits_of(typed.server, key)) return {};
    return mismatch("a new server whose name ends in " + crypto::server_name("", key));
  }
  const epochs::Member member = seat->epoch->member(seat->id);
  if (in_lower_case(typed.server) != in_lower_case(member.name())) {
    return mismatch("server " + member.label());
  }
  return check_typed_site(typed, member.site, made_as.site);
}

}  // namespace steward::process
