#include "gateway/socket/gateway.h"

#include <fmt/ranges.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/site_client.h"
#include "cli/cluster/gateway_monitor.h"
#include "cli/commands.h"
#include "client/connect/cluster_backend.h"
#include "client/connect/site_mover.h"
#include "common/log.h"
#include "config/gateway_host.h"
#include "config/units.h"
#include "gateway/socket/event_loop.h"
#include "process/backend.h"
#include "process/daemon.h"
#include "process/exit_code.h"
#include "process/monitoring.h"
#include "process/options.h"
#include "process/supervisor.h"
#include "service/messages/topic_limits.h"
#include "steward/cluster_config.h"
#include "wire/windows.h"

namespace steward::cli {
namespace {

// Outlasts a change of leader, and not the 10 s after which containers are killed.
constexpr Duration kStopPatience = 8s;

struct GatewayFlags {
  OperatorOptions connection;
  std::string site = "0";
  std::string host;
  std::optional<std::uint16_t> port;
  bool linearizable = false;
  bool local_reads = false;
  bool stays = false;
  std::string write_timeout = "off";
  bool unnamed_apart = false;
  bool any_database = false;
  bool unprotected = false;
  std::string subscriber_timeout = "off";
  gateway::AccessFiles access;
  process::LogFlags log;
  std::string http;
};

// What clients need, for the log.
std::string conditions(const gateway::AccessFiles& access) {
  std::vector<std::string> needed;
  if (!access.tls.certificate.empty()) needed.emplace_back("TLS");
  if (!access.tls.authority.empty()) needed.emplace_back("a certificate");
  if (!access.passwords.empty()) needed.emplace_back("a password");
  return needed.empty() ? "" : fmt::format("; they need {}", fmt::join(needed, " and "));
}

Result<gateway::GatewayOptions> gateway_options(const GatewayFlags& flags,
                                                const ClusterConfig& cluster,
                                                const SiteConfig& site) {
  if (!flags.port && site.gateway_port == 0) {
    return bad_input("site " + site.name + " has no gateway_port in the cluster file: give --port");
  }
  gateway::GatewayOptions listen;
  // It may talk to all servers, and so may its scout.
  for (const SiteConfig& each : cluster.sites) listen.servers += 2 * std::size_t{each.members()};
  listen.window_scale = wire::window_scale(cluster);
  listen.host = flags.host;
  if (listen.host.empty()) {
    const auto file = config::load_cluster_file(flags.connection.cluster);
    if (!file) return file.error();
    listen.host = config::gateway_host(*file, site);
  }
  listen.port = flags.port.value_or(site.gateway_port);
  if (flags.local_reads) listen.reads = gateway::Reads::kLocal;
  if (flags.linearizable) listen.reads = gateway::Reads::kAlwaysLinearizable;
  if (flags.write_timeout != "off") {
    const auto limit = config::parse_duration(flags.write_timeout);
    if (!limit || *limit < 1s) {
      return bad_input("--write-timeout takes off, or a time of at least 1s such as 5s");
    }
    listen.write_timeout = *limit;
  }
  listen.accountability = cluster.accountability.enabled;
  listen.unnamed_apart = flags.unnamed_apart;
  listen.access = flags.access;
  listen.may_be_open = flags.unprotected;
  listen.any_database = flags.any_database;
  if (flags.subscriber_timeout == "off") return listen;
  const auto timeout = config::parse_duration(flags.subscriber_timeout);
  if (!timeout || *timeout < 2 * kv::kRenewalPeriod) {
    return bad_input(
        "--subscriber-timeout takes off, or a time of at least 10s such as 30s, because "
        "subscriptions are confirmed only every 5 s");
  }
  listen.subscriber_timeout = *timeout;
  return listen;
}

int run(const GatewayFlags& flags) {
  process::outlive_signals();
  // It starts without the servers, and follows changes once it runs.
  const OperatorOptions& connection = flags.connection;
  process::Supervisor supervisor(connection.client);
  auto own = process::load_client(connection.cluster, connection.keys, connection.client,
                                  process::make_unlock(connection.unlock));
  if (!own) return process::report(own.error());
  if (!process::find_client_site(own->chain, flags.site)) process::follow_cluster(*own);
  const auto found = process::find_client_site(own->chain, flags.site);
  if (!found) return process::report(found.error());
  const ClusterConfig* config = &own->config();
  const SiteConfig& site = found->listed;
  auto listen = gateway_options(flags, *config, site);
  if (!listen) return process::report(listen.error());
  const Status logging = process::open_log(flags.log, "gateway " + site.name);
  if (!logging) return process::report(logging.error());
  boost::asio::io_context context;
  boost::asio::signal_set signals(context, SIGINT, SIGTERM);
  std::string addresses;
  const auto describe = [&](const epochs::Chain& chain) {
    supervisor.describe(fmt::format("{} (at {}) in epoch {}", connection.client, addresses,
                                    chain.current().number));
  };
  auto options = process::backend_of(*own, found->id);
  options.extra_requests = gateway::Gateway::kExtraRequests;
  options.on_new_epoch = [&describe,
                          next = std::move(options.on_new_epoch)](const epochs::Chain& chain) {
    describe(chain);
    if (next) next(chain);
  };
  // A gateway that has served clients stays to tell them why it cannot any more.
  bool has_failed_to_start = false;
  options.on_disabled = [&](bool was_admitted) {
    has_failed_to_start = !was_admitted;
    if (has_failed_to_start) signals.cancel();
  };
  auto backend = connect::ClusterBackend::open(context, std::move(options));
  if (!backend) return process::report(backend.error());
  listen->reaches_cluster = [&backend] {
    return (*backend)->has_enough_servers() && !(*backend)->awaits_founding();
  };
  listen->awaits_founding = [&backend] { return (*backend)->has_long_awaited_founding(); };
  auto gateway = gateway::Gateway::listen(context, *listen, **backend);
  if (!gateway) return process::report(gateway.error());
  addresses = (*gateway)->addresses();
  describe(own->chain);
  connect::SiteMover mover(context, **backend, site.name, !flags.stays);
  GatewayMonitor monitor(context, **gateway, **backend, mover, supervisor);
  const Status monitored = monitor.start(flags.http, *config, found->id);
  if (!monitored) return process::report(monitored.error());
  log::info("steward {} of cluster {} is listening for Redis clients on {}{}", STEWARD_VERSION,
            config->name, (*gateway)->addresses(), conditions(flags.access));
  signals.async_wait([&](const boost::system::error_code& /*also if cancelled*/, int) {
    signals.async_wait([&](const boost::system::error_code&, int) { context.stop(); });
    monitor.on_stop();
    (*gateway)->stop(kStopPatience, [&] { context.stop(); });
  });
  process::say_ready();
  gateway::run_event_loop(context);
  gateway->reset();
  if (has_failed_to_start) return process::report((*backend)->key_status().error());
  log::info("stopped");
  return process::kExitOk;
}

void add_access_options(process::Verb verb, gateway::AccessFiles& access) {
  const auto add = [verb](const char* flag, std::string& file, const char* help,
                          const char* variable) {
    return verb.add_option(flag, file, help).envname(variable).not_empty();
  };
  add("--password-file", access.passwords,
      "File with one password per line. Clients must send one of them with\n"
      "AUTH. Lines that start with # are comments. Removing a password\n"
      "closes the connections that have logged in with it",
      "STEWARD_PASSWORD_FILE");
  const process::Option certificate =
      add("--tls-cert", access.tls.certificate,
          "Require TLS, and use the certificate in this file (PEM)", "STEWARD_TLS_CERT");
  const process::Option key =
      add("--tls-key", access.tls.key, "File with the private key for --tls-cert (PEM)",
          "STEWARD_TLS_KEY");
  add("--tls-ca", access.tls.authority,
      "Accept only clients whose certificate is signed by a certificate\n"
      "authority in this file (PEM), and is on no revocation list in it",
      "STEWARD_TLS_CA")
      .needs(certificate);
  certificate.needs(key);
  key.needs(certificate);
}

void add_consistency_options(process::Verb verb, GatewayFlags& flags) {
  verb.add_flag("--local-reads", flags.local_reads,
                "Answer reads from the gateway's own site, as READONLY does for one\n"
                "connection. They are faster and go on in a partition, but can miss\n"
                "writes of other gateways. By default, reads are linearizable")
      .envname("STEWARD_LOCAL_READS");
  verb.add_flag("--linearizable", flags.linearizable,
                "Keep all reads linearizable, even after READONLY. This overrides\n"
                "--local-reads. CONFIG SET steward-read changes both");
  verb.add_option("--write-timeout", flags.write_timeout,
                  "Stop signing a write once it has waited so long, such as 5s. Set\n"
                  "this for programs that give up without closing their connection")
      .envname("STEWARD_WRITE_TIMEOUT");
  verb.add_flag("--stay", flags.stays,
                "Never use another site. By default, the gateway moves to one if its\n"
                "own has ordered nothing for 10 s, and returns when that does again")
      .envname("STEWARD_STAY");
}

}  // namespace

void add_gateway(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<GatewayFlags>();
  const process::Verb verb = app.add_subcommand(
      "gateway",
      "Run a gateway, which connects Redis clients to one site.\n"
      "The gateway speaks RESP2 and RESP3. It signs its clients' writes, and accepts an\n"
      "answer only when enough servers agree on it (f+1 in a PBFT site). Clients trust\n"
      "their gateway, so run it on their machine and never on a server's. It runs until\n"
      "it receives SIGTERM or SIGINT. With cross_site_answers in the cluster file, it\n"
      "connects to all sites, and F+1 of them must agree.");
  OperatorOptions& connection = flags->connection;
  process::add_cluster_option(verb, connection.cluster);
  verb.add_option("--site", flags->site,
                  "The site to connect to.\nGive its name, or its number in the cluster file, "
                  "counted from 0")
      .required();
  verb.add_option("--client", connection.client, "Name of the client key that signs the requests")
      .envname("STEWARD_CLIENT")
      .required();
  process::add_keys_option(verb, connection.keys, [&connection] {
    return process::installed_client_keys(connection.client);
  });
  process::add_unlock_options(verb, connection.unlock);
  verb.add_option("--host", flags->host,
                  "Address to listen on (default: gateway_host in the cluster file, or\n"
                  "else 127.0.0.1). Any address but the loopback needs --password-file,\n"
                  "--tls-ca or --unprotected");
  verb.add_flag("--unprotected", flags->unprotected,
                "Listen on a network without a password file or client certificates.\n"
                "Anybody who reaches the port can then read and change everything\n"
                "that the access rules allow the user default");
  verb.add_option("--port", flags->port,
                  "Port to listen on (default: gateway_port in the cluster file)")
      .envname("STEWARD_GATEWAY_PORT");
  add_consistency_options(verb, *flags);
  verb.add_flag("--unnamed-apart", flags->unnamed_apart,
                "In the Accountability Graph, treat each connection without a name as\n"
                "a separate user. Do not use this with connection pools, where a\n"
                "program reads on one connection and writes on another");
  verb.add_flag("--any-database", flags->any_database,
                "Treat every database that a client selects as database 0, which is\n"
                "the only one. They then share their keys, and FLUSHDB erases all")
      .envname("STEWARD_ANY_DATABASE");
  verb.add_option("--subscriber-timeout", flags->subscriber_timeout,
                  "Disconnect subscribers when the cluster has not confirmed their\n"
                  "subscriptions for this time, such as 30s, so that they can move to\n"
                  "another site. With off, they wait until the site is reconnected")
      .envname("STEWARD_SUBSCRIBER_TIMEOUT");
  add_access_options(verb, flags->access);
  process::add_http_option(verb, flags->http);
  process::add_log_options(verb, flags->log);
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
