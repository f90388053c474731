#include "cli/reconfigure/difference.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <sstream>

#include "common/text.h"
#include "config/address.h"
#include "crypto/ed25519_multi.h"
#include "crypto/plain_site_key.h"
#include "protocol/epochs/safety.h"

namespace steward::cli {
namespace {

using Lines = std::vector<std::string>;
using SettingValues = std::map<std::string, std::string>;

// By the names that `steward cluster set` takes. Lists of servers are left out.
SettingValues settings_in(const epochs::Epoch& epoch) {
  SettingValues settings = {{"operators_needed", std::to_string(epoch.keys->operators_needed)}};
  std::istringstream file(to_toml(epoch.config));
  std::string table;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('[')) table = line.substr(line.find_first_not_of('['));
    if (line.starts_with('[')) table = table.substr(0, table.find(']')) + ".";
    const std::size_t equals = line.find(" = ");
    if (equals == std::string::npos || line.ends_with('[')) continue;
    const std::string key = line.substr(0, equals);
    std::string value = line.substr(equals + 3);
    std::erase(value, '"');
    const bool is_name = !table.empty() && (key == "name" || key == "from" || key == "to");
    if (is_name) {
      table += value + ".";
    } else {
      settings[table + key] = value;
    }
  }
  return settings;
}

void compare_settings(const epochs::Epoch& before, const epochs::Epoch& after, Lines& lines) {
  const SettingValues old = settings_in(before);
  const SettingValues now = settings_in(after);
  const auto is_of_site_in = [](const std::string& key, const epochs::Epoch& epoch) {
    const auto has = [&key](const SiteConfig& site) {
      return key.starts_with("site." + site.name + ".");
    };
    return !key.starts_with("site.") || std::ranges::any_of(epoch.config.sites, has);
  };
  for (const auto& [key, value] : now) {
    const std::string was = old.contains(key) ? old.at(key) : "unset";
    if (was == value || !is_of_site_in(key, before)) continue;
    lines.push_back(fmt::format("~ {}: {} -> {}", key, was, value));
  }
  for (const auto& [key, value] : old) {
    if (now.contains(key) || !is_of_site_in(key, after)) continue;
    lines.push_back(fmt::format("~ {}: {} -> unset", key, value));
  }
}

// A dry run deals no key, so the key itself does not tell.
std::string scheme_of_new_key(const ClusterConfig& config, SiteId site) {
  const std::string scheme = site_scheme(config, site);
  return scheme == crypto::kPlainScheme ? crypto::kEd25519MultiScheme : scheme;
}

void compare_sites(const epochs::Epoch& before, const epochs::Epoch& after, Lines& lines) {
  for (const SiteConfig& site : before.config.sites) {
    if (!epochs::find_site(after.config, site.name)) lines.push_back("- site " + site.name);
  }
  for (SiteId id = 0; id < after.config.sites.size(); ++id) {
    const SiteConfig& site = after.config.sites[id];
    const crypto::SitePublicKey& key = *after.keys->sites[id].site;
    const auto old = epochs::find_site(before.config, site.name);
    if (!old) {
      lines.push_back(
          fmt::format("+ site {}: {}, f = {}", site.name, to_string(site.protocol), site.faults));
    } else if (before.keys->sites[*old].site->identity() != key.identity()) {
      lines.push_back(fmt::format("~ site {} gets a new key ({})", site.name,
                                  scheme_of_new_key(after.config, id)));
    }
  }
}

std::string number_and_address(const epochs::Member& member) {
  return to_string(member.id) + " at " + config::address_text(member.address);
}

void compare_members(const epochs::Epoch& before, const epochs::Epoch& after, Naming naming,
                     Lines& lines) {
  const auto label = [naming](const epochs::Member& member) {
    return naming == Naming::kNames ? member.label() : number_and_address(member);
  };
  const auto add = [&](char sign, const epochs::Member& member) {
    lines.push_back(fmt::format("{} {} {}, key {}", sign, role_name(member.role), label(member),
                                short_key(member.key)));
  };
  for (const epochs::Member& member : before.members()) {
    if (!after.has_member(member.key)) add('-', member);
  }
  for (const epochs::Member& member : after.members()) {
    const auto id = before.keys->find_server(member.key);
    if (!id) {
      add('+', member);
    } else if (number_and_address(before.member(*id)) != number_and_address(member)) {
      lines.push_back(fmt::format("~ server {} becomes server {}", label(before.member(*id)),
                                  number_and_address(member)));
    }
  }
}

void compare_clients(const epochs::Epoch& before, const epochs::Epoch& after, Lines& lines) {
  const auto& old = before.listed.clients();
  for (const wire::ListedClient& client : after.listed.clients()) {
    const auto same = std::ranges::find(old, client.key(), &wire::ListedClient::key);
    if (same == old.end()) {
      lines.push_back(fmt::format("+ {} {}, key {}", role_name(client.role()), client.name(),
                                  short_key(client.key())));
    } else if (same->role() != client.role()) {
      lines.push_back(fmt::format("~ {} {} -> {}", role_name(same->role()), client.name(),
                                  role_name(client.role())));
    }
  }
}

}  // namespace

std::string short_key(BytesView key) {
  constexpr std::size_t kShownBytes = 8;
  return to_hex(key.substr(0, kShownBytes));
}

const char* role_name(wire::ClientRole role) {
  if (role == wire::ROLE_DISABLED) return "disabled";
  if (role == wire::ROLE_READER) return "read-only";
  if (role == wire::ROLE_AUDITOR) return "auditor";
  return role == wire::ROLE_OPERATOR ? "operator" : "client";
}

const char* role_name(epochs::Role role) {
  if (role == epochs::Role::kTrustedNode) return "trusted node";
  return role == epochs::Role::kExecutor ? "executor" : "server";
}

std::vector<std::string> differences(const epochs::Epoch& before, const epochs::Epoch& after,
                                     Naming naming) {
  Lines lines;
  compare_sites(before, after, lines);
  compare_members(before, after, naming, lines);
  compare_settings(before, after, lines);
  compare_clients(before, after, lines);
  // One operator alone may have written `after`, and could otherwise forge the lines around these.
  for (std::string& line : lines) line = only_characters(line);
  return lines;
}

std::string tolerance_text(const epochs::Epoch& epoch, const std::set<Bytes>& absent) {
  const epochs::Tolerance tolerance = epochs::tolerance_of(epoch, absent);
  if (tolerance.sites < 0) return "nothing, because too many servers are absent";
  Lines sites;
  for (SiteId id = 0; id < tolerance.by_site.size(); ++id) {
    const SiteConfig& site = epoch.config.sites[id];
    const epochs::Tolerance::OfSite& left = tolerance.by_site[id];
    const std::string count = site.has_executors()
                                  ? fmt::format("{} of the trusted nodes and {} of the executors",
                                                left.servers, left.executors)
                                  : std::to_string(left.servers);
    sites.push_back(left.has_failed() ? site.name + " has failed" : count + " in " + site.name);
  }
  return fmt::format("{} site{}; servers: {}", tolerance.sites, tolerance.sites == 1 ? "" : "s",
                     fmt::join(sites, ", "));
}

}  // namespace steward::cli
