// The metrics and the readiness of a server, a trusted node or an executor.
#pragma once

#include <string>

#include "process/monitor/report.h"
#include "protocol/epochs/epoch.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"

namespace steward::monitor {

// "server", "trusted" or "executor"
const char* role_name(const SiteConfig& site, ServerIndex member);

// The words follow "it", and are empty if the process is ready.
std::string why_not_ready(const ClusterConfig& config, const wire::StatusReply& status);

// `status` is this process's own, with what its host adds. `samples` are included in the report.
// `epoch` is the one whose numbers the status uses.
Report server_report(const epochs::Epoch& epoch, const wire::StatusReply& status,
                     metrics::Samples samples);

// `current` is the last epoch of the chain. A server that joins or has been removed is not in it.
void add_epoch(const epochs::Epoch& current, metrics::Samples& samples);

// Asks the file system. Adds nothing if that fails.
void add_disk_space(const std::string& folder, metrics::Samples& samples);

}  // namespace steward::monitor
