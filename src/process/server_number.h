// Reads a server's number in the form in which `steward status` prints it, such as 0.2.
#pragma once

#include <optional>
#include <string_view>

#include "common/ids.h"

namespace steward::process {

// Returns nullopt for any other form, such as a name, an address or 0.02. The server need not
// exist.
std::optional<ServerId> server_number(std::string_view text);

}  // namespace steward::process
