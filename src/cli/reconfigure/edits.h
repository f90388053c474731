// The edits of a configuration that the commands of `steward cluster` and `steward client` make.
// Each has the form of cli::Edit once its flags are bound.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/reconfigure/change.h"

namespace steward::cli {

// As the user has typed them, because the newest configuration is not known while they are parsed.
struct EditFlags {
  ChangeFlags change;
  std::string site;
  std::string server;
  std::vector<std::string> addresses;
  std::vector<std::string> executors;
  std::optional<std::uint64_t> faults;
  std::optional<std::uint64_t> executor_faults;
  std::string protocol;
  std::string gateway;
  std::string name;
  std::vector<std::string> clients;
  bool is_operator = false;
  bool is_read_only = false;
  bool is_auditor = false;
  std::optional<std::uint16_t> gateway_port;
  std::string metrics_host;
};

// `text` is the site's name or number.
Result<SiteId> site_in(const ClusterConfig& config, const std::string& text);
// Warns if --site is a number that has meant another site.
void warn_about_site(const EditFlags& flags, const ChangeRun& run);
// Finds the server that the flags name, and warns if its number has meant another server.
Result<epochs::Member> chosen_member(const epochs::Chain& chain, const EditFlags& flags);

using ServerEdit = Status (*)(const EditFlags& flags, ServerId server, epochs::Draft& draft,
                              NewKeys& keys);
// Makes a change to the server that the flags name, and returns the exit code.
int change_server(const EditFlags& flags, ServerEdit edit);
Status replace_server(const EditFlags& flags, ServerId server, epochs::Draft& draft, NewKeys& keys);
Status remove_server(const EditFlags& flags, ServerId server, epochs::Draft& draft, NewKeys& keys);
Status move_server(const EditFlags& flags, ServerId server, epochs::Draft& draft, NewKeys& keys);

Status add_servers(const EditFlags& flags, epochs::Draft& draft, NewKeys& keys);
Status add_site(const EditFlags& flags, epochs::Draft& draft, NewKeys& keys);
Status replace_site(const EditFlags& flags, epochs::Draft& draft, NewKeys& keys);
Status remove_site(const EditFlags& flags, epochs::Draft& draft, NewKeys& keys);
Status add_client_key(const EditFlags& flags, epochs::Draft& draft, NewKeys& keys);
Status disable_client_keys(const EditFlags& flags, epochs::Draft& draft, NewKeys& keys);

}  // namespace steward::cli
