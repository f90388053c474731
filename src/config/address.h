// How hosts and addresses are written, in the cluster file and in options. Nothing is looked up.
#pragma once

#include <optional>
#include <string>

#include "steward/cluster_config.h"

namespace steward::config {

// Reads "host:port" or "[v6 address]:port".
std::optional<ServerConfig> parse_endpoint(const std::string& text);

// The form that `parse_endpoint` reads.
std::string address_text(const ServerConfig& address);

// Why `host` is too long for a host name.
std::optional<std::string> why_too_long(const std::string& host);

// Why `host` is neither a name nor an address in its standard form, and what to write instead.
std::optional<std::string> why_malformed(const std::string& host);

// The same, and also if `host` is an address that identifies no single machine.
std::optional<std::string> why_unreachable(const std::string& host);

// Whether a cluster with a server at `host` can work at all, if only on one machine.
bool is_usable(const std::string& host);

}  // namespace steward::config
