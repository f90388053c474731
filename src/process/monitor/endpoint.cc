#include "process/monitor/endpoint.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "common/log.h"

namespace steward::monitor {
namespace {

// Enough for a few scrapers and probes. A gateway keeps only a few descriptors from its clients.
constexpr std::size_t kMaxConnections = 16;

bool has_colon(const std::string& text) { return text.find(':') != std::string::npos; }

// Without the prefix, Prometheus would rename the labels that a target has too.
metrics::Labels labels_of(const Identity& identity) {
  return {{"version", identity.version},    {"own_cluster", identity.cluster},
          {"own_site", identity.site},      {"own_role", identity.role},
          {"own_server", identity.server},  {"own_name", identity.name},
          {"own_address", identity.address}};
}

}  // namespace

Result<ServerConfig> parse_address(const std::string& text) {
  ServerConfig address;
  std::string_view digits = text;
  bool is_valid = true;
  if (const std::size_t colon = text.rfind(':'); colon != std::string::npos) {
    digits.remove_prefix(colon + 1);
    address.host = text.substr(0, colon);
    const bool in_brackets = address.host.starts_with('[') && address.host.ends_with(']');
    if (in_brackets) address.host = address.host.substr(1, address.host.size() - 2);
    is_valid = !address.host.empty() && in_brackets == has_colon(address.host);
  }
  const char* const end = digits.data() + digits.size();
  const auto [stop, error] = std::from_chars(digits.data(), end, address.port);
  if (is_valid && error == std::errc() && stop == end) return address;
  return bad_input(fmt::format(
      "--http {} is no address: write 9640 for the loopback, 10.0.0.1:9640, or [::1]:9640", text));
}

Endpoint::Endpoint(const Identity& identity) : pages_(labels_of(identity)) {}

void Endpoint::set_identity(const Identity& identity) { pages_.set_identity(labels_of(identity)); }

Result<std::unique_ptr<Endpoint>> Endpoint::open(const std::string& address,
                                                 const Identity& identity) {
  const auto parsed = parse_address(address);
  if (!parsed) return parsed.error();
  std::unique_ptr<Endpoint> endpoint(new Endpoint(identity));
  http::ServerOptions options;
  options.host = parsed->host;
  options.port = parsed->port;
  options.max_connections = kMaxConnections;
  options.handler = [&pages = endpoint->pages_](const http::Request& request) {
    return pages.answer(request.path, Pages::Clock::now());
  };
  auto server = http::Server::start(std::move(options));
  if (!server) return server.error();
  endpoint->server_ = *std::move(server);
  log::info("metrics and probes are at http://{}:{}",
            has_colon(parsed->host) ? "[" + parsed->host + "]" : parsed->host,
            endpoint->server_->port());
  return endpoint;
}

}  // namespace steward::monitor
