// What a server or trusted node needs in order to run as a systemd unit.
#pragma once

#include <string>

#include "process/own_server.h"
#include "process/supervisor.h"
#include "server/runtime/server_host.h"

namespace steward::process {

// The server's name, number, address and epoch, for Supervisor::describe().
std::string subject_of(const OwnServer& server);

// Has the host also publish its readiness to `supervisor`, which outlives it. Call it after
// anything else has set `publish` and `on_stuck`.
void publish_to(Supervisor& supervisor, runtime::ServerHostOptions& options);

// Fails under systemd if the data directory is a symbolic link that leads out of the unit's
// sandbox. No restart would change that.
Status check_data_link(const std::string& data);

}  // namespace steward::process
