#include "process/options.h"

#include <fmt/ranges.h>

#include <charconv>
#include <utility>
#include <vector>

#include "config/address.h"
#include "process/chain_file.h"
#include "process/server_number.h"

namespace steward::process {
namespace {

Result<ClusterConfig> config_for(Numbering numbering, const std::string& cluster) {
  return numbering == Numbering::kNewest ? peek_at_config(cluster) : load_cluster_config(cluster);
}

bool is_number_or_endpoint(const std::string& text) {
  const std::size_t after_sign = text.find_first_not_of("+- \t");
  return text.find_first_not_of("0123456789", after_sign) == std::string::npos ||
         text.find(':') != std::string::npos;
}

}  // namespace

std::optional<std::uint64_t> whole_number(std::string_view text) {
  std::uint64_t value = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc() || stop != end) return std::nullopt;
  return value;
}

Option add_cluster_option(Verb verb, std::string& path) {
  const bool installed = has_installed_cluster();
  if (installed) path = kInstalledClusterFile;
  return verb
      .add_option("--cluster", path,
                  fmt::format("The cluster file (TOML; see docs/configuration.md). The default is\n"
                              "{}, if that exists",
                              kInstalledClusterFile))
      .envname("STEWARD_CLUSTER")
      .required(!installed);
}

void add_keys_option(Verb verb, std::string& directory, std::function<std::string()> installed) {
  const std::string help =
      "Key folder that contains cluster.pub and this process's secret key.\n"
      "On an installed machine, the default is the folder from its archive";
  const Option option = has_installed_cluster()
                            ? verb.add_option_or("--keys", directory, std::move(installed), help)
                            : verb.add_option("--keys", directory, help).required();
  option.envname("STEWARD_KEYS");
}

Option add_site_option(Verb verb, const std::string& cluster, SiteId& site, const std::string& what,
                       Numbering numbering) {
  const auto number_of = [verb, &cluster, numbering](const std::string& name) -> Result<SiteId> {
    if (cluster.empty()) return SiteId{0};  // the missing --cluster is reported later
    const auto config = config_for(numbering, cluster);
    if (!config) return config.error();
    auto found = site_named(*config, name);
    if (found || numbering == Numbering::kNewest) return found;
    // The cluster file lacks a site that a change has added, but a server's name needs no site.
    const TypedServer typed{name, verb.get_option("--server").typed()};
    return may_be_name(typed) && typed.server.starts_with(name + "-") ? SiteId{0} : found;
  };
  return verb.add_number_or_name("--site", site, number_of,
                                 what + ".\nGive its name, or its number counted from 0");
}

Option add_server_option(Verb verb, const std::string& cluster, const SiteId& site,
                         ServerIndex& server, TypedServer& typed, const std::string& what,
                         Numbering numbering) {
  const auto number_of = [&cluster, &site, &typed,
                          numbering](const std::string& text) -> Result<ServerIndex> {
    if (cluster.empty()) return ServerIndex{0};  // likewise
    const auto config = config_for(numbering, cluster);
    if (!config) return config.error();
    const Status known = check_site(*config, site);
    const auto found = known ? server_named(config->sites[site], text) : known.error();
    typed.is_name = !found && may_be_name(typed);
    return typed.is_name ? ServerIndex{0} : found;
  };
  const auto note = [verb, &typed](const std::string& text) {
    typed = {verb.get_option("--site").typed(), text};
  };
  const std::string help = fmt::format(
      "{}.\nGive its name, such as east-3fa9c1d2, or its {} number, such as 0.2.\n"
      "With --site, you may give its HOST or HOST:PORT, or its number in the\n"
      "site, counted from 0. Executors follow the trusted nodes",
      what, numbering == Numbering::kNewest ? "current" : "first");
  return verb.add_number_or_name("--server", server, number_of, help).on_value(note);
}

void require_site_unless_named(Verb verb) {
  verb.get_option("--server").on_value([site = verb.get_option("--site")](const std::string& text) {
    site.required(is_number_or_endpoint(text));
  });
}

// Without --site, a mistyped name gets the list of names. A number such as 0.2 counts as a name,
// because it needs no --site either.
bool may_be_name(const TypedServer& typed) {
  constexpr std::size_t kDigits = 8;
  const std::string& text = typed.server;
  if (server_number(text)) return true;
  if (typed.site.empty()) return !is_number_or_endpoint(text);
  const std::size_t dash = text.find_last_not_of("0123456789abcdefABCDEF");
  return dash != std::string::npos && text[dash] == '-' && text.size() - dash == kDigits + 1;
}

Result<SiteId> site_named(const ClusterConfig& config, const std::string& name) {
  std::vector<std::string> names;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (config.sites[site].name == name) return site;
    names.push_back(config.sites[site].name);
  }
  return bad_input(fmt::format("--site {}: the cluster has no such site; give one of {}", name,
                               fmt::join(names, ", ")));
}

Result<ServerIndex> server_named(const SiteConfig& site, const std::string& address) {
  const std::optional<ServerConfig> endpoint = config::parse_endpoint(address);
  std::vector<ServerIndex> found;
  std::vector<std::string> addresses;
  for (ServerIndex server = 0; server < site.members(); ++server) {
    const auto& [host, port] = site.member(server);
    if (endpoint ? endpoint->host == host && endpoint->port == port : address == host) {
      found.push_back(server);
    }
    addresses.push_back(config::address_text(site.member(server)));
  }
  if (found.size() == 1) return found.front();
  return bad_input(fmt::format("--server {}: site {} has {} there; give a number or one of {}",
                               address, site.name, found.empty() ? "no server" : "several servers",
                               fmt::join(addresses, ", ")));
}

Status check_site(const ClusterConfig& config, SiteId site) {
  if (site < config.sites.size()) return {};
  return bad_input(
      fmt::format("--site {}: the cluster has sites 0 to {}", site, config.sites.size() - 1));
}

}  // namespace steward::process
