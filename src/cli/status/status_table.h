// The table of `steward status`, with a row for each server.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "cli/client/witnesses.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Returns whole lines. `failures` says why each server without a status does not answer. Scripts
// read the columns by position, so their order is fixed. Only for a terminal that is too narrow
// for all of them, they are divided into two tables.
std::string status_table(const epochs::Epoch& epoch, const Statuses& statuses,
                         const std::map<ServerId, std::string>& failures,
                         std::optional<std::size_t> terminal_width);

}  // namespace steward::cli
