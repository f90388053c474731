// Options that several subcommands share. A flag overrides the environment, and that the default.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "process/command_line.h"
#include "process/installed.h"
#include "steward/cluster_config.h"

namespace steward::process {

// --cluster and STEWARD_CLUSTER. Required unless the machine has an installed cluster file.
Option add_cluster_option(Verb verb, std::string& path);

// --keys and STEWARD_KEYS. On a machine with an installed cluster file, the default is the result
// of `installed`, which may use the options that were added before this one.
void add_keys_option(
    Verb verb, std::string& directory,
    std::function<std::string()> installed = [] { return installed_client_keys("operator"); });

// A server keeps the site and number with which its key was made, whereas other commands use those
// of the newest configuration.
enum class Numbering { kNewest, kClusterFile };

// --site, as a name or a number. Add it after --cluster, whose value is `cluster`. Only a name is
// checked here, so call check_site() too. `what` begins the help: "The site to isolate".
Option add_site_option(Verb verb, const std::string& cluster, SiteId& site, const std::string& what,
                       Numbering numbering = Numbering::kNewest);

// --site and --server as the user has typed them. Each is empty if it is absent.
struct TypedServer {
  std::string site;
  std::string server;
  bool is_name = false;  // Then only the keys tell which server is meant: see server_names.h.
};

// --server, as a permanent name, a number, or its HOST or HOST:PORT in the cluster file. Add it
// after --site. `server` is meaningless if `typed.is_name`.
Option add_server_option(Verb verb, const std::string& cluster, const SiteId& site,
                         ServerIndex& server, TypedServer& typed, const std::string& what,
                         Numbering numbering = Numbering::kNewest);
// Makes --site required if --server is a number or HOST:PORT. Call it when both have been added.
void require_site_unless_named(Verb verb);
// Whether --server is to be looked up as a permanent name, unless a server has it as its host.
bool may_be_name(const TypedServer& typed);

Result<SiteId> site_named(const ClusterConfig& config, const std::string& name);
Result<ServerIndex> server_named(const SiteConfig& site, const std::string& address);

// Of decimal digits and nothing else.
std::optional<std::uint64_t> whole_number(std::string_view text);

// Whether the cluster has the site that --site names.
Status check_site(const ClusterConfig& config, SiteId site);

}  // namespace steward::process
