// The verbs of the `steward` command. Each adds its subcommand with its help to `app`; when it was
// chosen, its work runs in the callback and leaves its exit code in `exit_code`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cli/command_line.h"
#include "steward/cluster_config.h"

namespace steward::cli {

void add_init(Verb app, int& exit_code);
void add_keygen(Verb app, int& exit_code);
void add_keys(Verb app, int& exit_code);
void add_server(Verb app, int& exit_code);
void add_gateway(Verb app, int& exit_code);
void add_status(Verb app, int& exit_code);
void add_gone(Verb app, int& exit_code);
void add_cut(Verb app, int& exit_code);
void add_rules(Verb app, int& exit_code);
void add_maxmemory(Verb app, int& exit_code);
void add_backup(Verb app, int& exit_code);
void add_verify(Verb app, int& exit_code);
void add_sim(Verb app, int& exit_code);
void add_measure(Verb app, int& exit_code);
void add_graph(Verb app, int& exit_code);

// Options that several verbs share. Precedence: flag, then environment, then default.
void add_cluster_option(Verb verb, std::string& path);    // --cluster, STEWARD_CLUSTER
void add_keys_option(Verb verb, std::string& directory);  // --keys, STEWARD_KEYS

// Of decimal digits and nothing else.
std::optional<std::uint64_t> whole_number(std::string_view text);

// Whether the cluster has the site that --site names.
Status check_site(const ClusterConfig& config, SiteId site);

}  // namespace steward::cli
