// Which single key or machine could corrupt the data (docs/approvals.md#single-points).
#pragma once

#include <string>
#include <vector>

#include "protocol/epochs/epoch.h"
#include "service/access/access.pb.h"

namespace steward::cli {

// Each entry names a risk and its remedy. Machines are known only by their hosts' names.
std::vector<std::string> single_points(const epochs::Epoch& epoch, const kv::RuleSet& rules);

void print_single_points(const std::vector<std::string>& points);

}  // namespace steward::cli
