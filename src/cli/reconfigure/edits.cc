#include "cli/reconfigure/edits.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "cli/install/metrics_plan.h"
#include "cli/reconfigure/change_run.h"
#include "config/address.h"
#include "process/options.h"
#include "process/output.h"
#include "process/server_names.h"
#include "process/server_number.h"
#include "wire/limits.h"

namespace steward::cli {
namespace {

Result<ServerId> server_in_site(const ClusterConfig& config, const EditFlags& flags) {
  const auto site = site_in(config, flags.site);
  if (!site) return site.error();
  const SiteConfig& there = config.sites[*site];
  const auto number = process::whole_number(flags.server);
  if (number && *number < there.members())
    return ServerId{*site, static_cast<ServerIndex>(*number)};
  const auto index = process::server_named(there, flags.server);
  if (!index) return index.error();
  return ServerId{*site, *index};
}

// A host may look like a permanent name, so it is tried if no server has ever had that name.
Result<epochs::Member> member_in(const epochs::Chain& chain, const EditFlags& flags) {
  const process::TypedServer typed{flags.site, flags.server};
  const auto id = server_in_site(chain.current().config, flags);
  // An older cluster may have a host such as 10.1, which looks like a server's number.
  const bool is_host = id && process::server_number(flags.server);
  if (process::may_be_name(typed) && !is_host) {
    auto named = process::member_named(chain, typed);
    if (named || named.error().code != ErrorCode::kNotFound || !id) return named;
  }
  if (!id) return id.error();
  return chain.current().member(*id);
}

Result<ServerConfig> address_in(const std::string& option, const std::string& text) {
  if (const auto address = config::parse_endpoint(text)) return *address;
  return bad_input(option + " " + text + ": write HOST:PORT");
}

Status add_to_site(const EditFlags& flags, SiteId site, epochs::Draft& draft, NewKeys& keys) {
  for (const bool are_executors : {false, true}) {
    for (const std::string& text : are_executors ? flags.executors : flags.addresses) {
      const auto address = address_in(are_executors ? "--executor" : "--address", text);
      if (!address) return address.error();
      const auto key = keys.identity();
      if (!key) return key.error();
      are_executors ? draft.add_executor(site, *key, *address)
                    : draft.add_server(site, *key, *address);
    }
  }
  return {};
}

void apply_faults(const EditFlags& flags, SiteConfig& site) {
  const auto bounded = [](std::uint64_t faults) {
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(faults, limits::kMaxServersPerSite));
  };
  site.faults = bounded(flags.faults.value_or(site.faults));
  site.executor_faults = bounded(flags.executor_faults.value_or(site.executor_faults));
}

Result<std::vector<ServerConfig>> replacing_addresses(const std::string& option,
                                                      const std::vector<std::string>& given,
                                                      const std::string& site,
                                                      std::vector<ServerConfig> addresses) {
  if (!given.empty() && given.size() != addresses.size()) {
    return bad_input(fmt::format("{}: site {} needs {} of these, or none to keep the old ones",
                                 option, site, addresses.size()));
  }
  for (std::size_t i = 0; i < given.size(); ++i) {
    const auto address = address_in(option, given[i]);
    if (!address) return address.error();
    addresses[i] = *address;
  }
  return addresses;
}

Status apply_gateway(const EditFlags& flags, SiteConfig& site) {
  if (flags.gateway.empty()) return {};
  const auto gateway = address_in("--gateway", flags.gateway);
  if (!gateway) return gateway.error();
  site.gateway_host = gateway->host;
  site.gateway_port = gateway->port;
  return {};
}

// A client is a gateway if it is named after a site, or if --site names one.
Status describe_gateway(const EditFlags& flags, const ClusterConfig& config, NewKeys& keys) {
  const auto named = party_of_folder(flags.name);
  const bool has_prefix = named && named->kind == "gateway";
  std::optional<SiteId> site =
      has_prefix ? epochs::find_site(config, named->instance) : std::nullopt;
  if (!flags.site.empty()) {
    if (!has_prefix) return bad_input("--site is for gateways, whose names begin with 'gateway-'");
    const auto given = site_in(config, flags.site);
    if (!given) return given.error();
    site = *given;
  }
  if (!site && (flags.gateway_port || !flags.metrics_host.empty())) {
    return bad_input("--port and --metrics-host are for gateways: name its site with --site");
  }
  if (!flags.metrics_host.empty()) {
    if (Status plain = check_metrics_host(flags.metrics_host); !plain) return plain;
  }
  if (site) keys.set_gateway({config.sites[*site].name, flags.gateway_port, flags.metrics_host});
  return {};
}

}  // namespace

Result<SiteId> site_in(const ClusterConfig& config, const std::string& text) {
  const auto number = process::whole_number(text);
  if (!number) return process::site_named(config, text);
  const auto site = static_cast<SiteId>(std::min<std::uint64_t>(*number, UINT32_MAX));
  if (Status known = process::check_site(config, site); !known) return known.error();
  return site;
}

void warn_about_site(const EditFlags& flags, const ChangeRun& run) {
  const auto warning = process::warning_about_site_number(run.chain(), flags.site);
  if (warning) process::remark("warning: {}\n", *warning);
}

// The edit looks the server up again, because the command may learn of a newer epoch meanwhile.
Result<epochs::Member> chosen_member(const epochs::Chain& chain, const EditFlags& flags) {
  auto member = member_in(chain, flags);
  if (!member) return member;
  const auto warning = process::warning_about_number(chain, {flags.site, flags.server}, *member);
  if (warning) process::remark("warning: {}\n", *warning);
  return member;
}

int change_server(const EditFlags& flags, ServerEdit edit) {
  const ChangeRun* cluster = nullptr;
  const auto prepare = [&](const ChangeRun& run) -> Status {
    cluster = &run;
    const auto member = chosen_member(run.chain(), flags);
    if (!member) return member.error();
    return {};
  };
  const auto apply = [&](epochs::Draft& draft, NewKeys& keys) -> Status {
    const auto member = member_in(cluster->chain(), flags);
    return member ? edit(flags, member->id, draft, keys) : member.error();
  };
  return make_change(flags.change, apply, {.prepare = prepare});
}

Status replace_server(const EditFlags& flags, ServerId server, epochs::Draft& draft,
                      NewKeys& keys) {
  const auto address = flags.addresses.empty()
                           ? draft.config().sites[server.site].member(server.server)
                           : address_in("--address", flags.addresses.front());
  if (!address) return address.error();
  auto key = keys.identity();
  if (!key) return key.error();
  draft.replace_server(server, std::move(*key), *address);
  return {};
}

Status add_servers(const EditFlags& flags, epochs::Draft& draft, NewKeys& keys) {
  if (flags.addresses.empty() && flags.executors.empty()) {
    return bad_input("give --address for each new server, or --executor for each new executor");
  }
  const auto site = site_in(draft.config(), flags.site);
  if (!site) return site.error();
  apply_faults(flags, draft.config().sites[*site]);
  return add_to_site(flags, *site, draft, keys);
}

Status remove_server(const EditFlags& flags, ServerId server, epochs::Draft& draft,
                     NewKeys& /*keys*/) {
  SiteConfig& site = draft.config().sites[server.site];
  if (site.members() == 1) return bad_input("that is the site's only server: use remove-site");
  apply_faults(flags, site);
  draft.remove_server(server);
  return {};
}

Status move_server(const EditFlags& flags, ServerId server, epochs::Draft& draft,
                   NewKeys& /*keys*/) {
  const auto address = address_in("--address", flags.addresses.at(0));
  if (!address) return address.error();
  draft.move_server(server, *address);
  return {};
}

// By default the site is like the first one, and tolerates as many faults as its size allows.
Status add_site(const EditFlags& flags, epochs::Draft& draft, NewKeys& keys) {
  SiteConfig site;
  site.name = flags.name;
  site.protocol = draft.config().sites.front().protocol;
  if (flags.protocol == "pbft") site.protocol = LocalProtocol::kPbft;
  if (flags.protocol == "paxos") site.protocol = LocalProtocol::kPaxos;
  if (flags.protocol == "single") site.protocol = LocalProtocol::kSingle;
  if (flags.protocol == "trusted" || (flags.protocol.empty() && !flags.executors.empty())) {
    site.protocol = LocalProtocol::kTrusted;
  }
  if (site.protocol == LocalProtocol::kTrusted && flags.executors.empty()) {
    return bad_input(
        "a site with trusted nodes needs executors: give --executor, or another --protocol");
  }
  if (!flags.executors.empty())
    site.executor_faults = static_cast<std::uint32_t>(flags.executors.size() - 1) / 2;
  const auto others = static_cast<std::uint32_t>(flags.addresses.size() - 1);
  site.faults = site.protocol == LocalProtocol::kPbft ? others / 3 : others / 2;
  apply_faults(flags, site);
  if (Status applied = apply_gateway(flags, site); !applied) return applied;
  if (!crypto::is_key_name(site.name)) {
    return bad_input("--name: give 1 to 64 letters, digits, '.', '_' or '-'");
  }
  return add_to_site(flags, draft.add_site(std::move(site)), draft, keys);
}

Status replace_site(const EditFlags& flags, epochs::Draft& draft, NewKeys& keys) {
  const auto site = site_in(draft.config(), flags.site);
  if (!site) return site.error();
  const SiteConfig old = draft.config().sites[*site];
  auto addresses = replacing_addresses("--address", flags.addresses, old.name, old.servers);
  if (!addresses) return addresses.error();
  const auto executors =
      replacing_addresses("--executor", flags.executors, old.name, old.executors);
  if (!executors) return executors.error();
  addresses->insert(addresses->end(), executors->begin(), executors->end());
  for (ServerIndex member = 0; member < old.members(); ++member) {
    auto key = keys.identity();
    if (!key) return key.error();
    draft.replace_server({*site, member}, std::move(*key), addresses->at(member));
  }
  return apply_gateway(flags, draft.config().sites[*site]);
}

Status remove_site(const EditFlags& flags, epochs::Draft& draft, NewKeys& /*keys*/) {
  const auto site = site_in(draft.config(), flags.site);
  if (!site) return site.error();
  if (draft.config().sites.size() == 1) return bad_input("that is the cluster's only site");
  draft.remove_site(*site);
  return {};
}

Status add_client_key(const EditFlags& flags, epochs::Draft& draft, NewKeys& keys) {
  if (flags.is_operator && flags.is_read_only)
    return bad_input("an operator cannot be read-only: leave one option out");
  const auto own = own_client(flags.change.connection);
  if (!own) return own.error();
  if (flags.is_operator && (*own)->keys().operators_needed > 1 &&
      flags.change.public_keys.empty()) {
    return bad_input(
        "you would know the new operator's key, and could approve twice: have its owner run "
        "`steward "
        "keys new`, and give --public-key");
  }
  if (Status known = describe_gateway(flags, draft.config(), keys); !known) return known;
  const auto key = keys.identity();
  if (!key) return key.error();
  wire::ClientRole role = flags.is_read_only ? wire::ROLE_READER : wire::ROLE_CLIENT;
  if (flags.is_auditor) role = wire::ROLE_AUDITOR;
  draft.add_client(flags.name, *key, flags.is_operator ? wire::ROLE_OPERATOR : role);
  return {};
}

Status disable_client_keys(const EditFlags& flags, epochs::Draft& draft, NewKeys& /*keys*/) {
  for (const std::string& name : flags.clients) {
    if (Status set = draft.set_role(name, wire::ROLE_DISABLED); !set) return set;
  }
  return {};
}

}  // namespace steward::cli
