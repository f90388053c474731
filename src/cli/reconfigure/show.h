// The commands that only read the configuration. Each returns its exit code.
#pragma once

#include "cli/client/operator_client.h"

namespace steward::cli {

int show_cluster(const OperatorOptions& options, bool as_json);
int show_history(const OperatorOptions& options, bool as_json);
int show_clients(const OperatorOptions& options, bool as_json);

}  // namespace steward::cli
