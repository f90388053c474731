// An order about the graph for the log, as it would be given to `steward graph`, with keys in
// hexadecimal. Servers keep these words in their state: they change only with the rules.
#pragma once

#include <string>

#include "service/audit/audit.pb.h"

namespace steward::audit {

std::string in_words(const Order& order, std::uint32_t rules);

}  // namespace steward::audit
