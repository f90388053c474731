// The graph knows a user only together with a client key, but users can log in at any gateway.
// These functions give the marks that concern a user at all keys.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/result.h"
#include "protocol/epochs/chain.h"
#include "service/audit/audit.pb.h"

namespace steward::cli {

// It includes the keys that have been disabled since.
std::vector<audit::Order> orders_to_mark_user(const epochs::Chain& chain, const std::string& user,
                                              std::uint64_t from);
std::vector<audit::Order> orders_to_unmark_user(const audit::Overview& now,
                                                const std::string& user);
// If it fails, those orders may not be all.
Status check_all_marks_listed(const audit::Overview& now);

}  // namespace steward::cli
