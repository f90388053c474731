// The option --http, and the connection between a server and the port that it opens.
#pragma once

#include <memory>
#include <string>

#include "process/command_line.h"
#include "process/monitor/endpoint.h"
#include "server/runtime/server_host.h"

namespace steward::process {

// `address` must outlive the parsing, and stays empty without the option.
void add_http_option(Verb verb, std::string& address);

// Null if `address` is empty. `self` is a member of the cluster.
Result<std::unique_ptr<monitor::Endpoint>> open_endpoint(const std::string& address,
                                                         const ClusterConfig& config,
                                                         ServerId self);

// Has the host publish on `pages`, which outlives it. `folder` is the data directory.
void publish_on(monitor::Pages& pages, const std::string& folder,
                runtime::ServerHostOptions& options);

}  // namespace steward::process
