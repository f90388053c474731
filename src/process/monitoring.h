// The option --http, and the connection between a server and the port that it opens.
#pragma once

#include <memory>
#include <string>

#include "process/command_line.h"
#include "process/monitor/endpoint.h"
#include "protocol/epochs/chain.h"
#include "server/runtime/server_host.h"

namespace steward::process {

// `address` must outlive the parsing, and stays empty without the option.
void add_http_option(Verb verb, std::string& address);

// Null if `address` is empty.
Result<std::unique_ptr<monitor::Endpoint>> open_endpoint(const std::string& address,
                                                         const epochs::Seat& seat);

// Has the host publish on `endpoint`, which outlives it. `options` have a chain and a folder.
void publish_on(monitor::Endpoint& endpoint, const epochs::Seat& seat,
                runtime::ServerHostOptions& options);

// A stuck step often only waits for other work, so the pages name that work if there is any.
void report_stuck(const runtime::StuckWatch::Stuck& stuck, monitor::Pages& pages);

}  // namespace steward::process
