// The statement of `steward gone`, for commands that make it on the operator's behalf.
#pragma once

#include "cli/client/operator_client.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Ends the wait of the server's peers. It prints nothing.
Status declare_server_gone(const OperatorOptions& connection, const epochs::Epoch& epoch,
                           ServerId server);

}  // namespace steward::cli
