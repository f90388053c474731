// An order about the graph for the log, as it would be given to `steward graph`, with keys in
// hexadecimal. Servers keep these words in their state: they change only with the rules.
#pragma once

#include <string>

#include "common/features.h"
#include "service/audit/audit.pb.h"

namespace steward::audit {

std::string in_words(const Order& order, Rules rules);

}  // namespace steward::audit
