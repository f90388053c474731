// Where several operators are required, each mark is an action of its own. A command with several
// marks is then repeated, and goes on with the first that is not yet in force.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>

#include "cli/actions/action_steps.h"
#include "service/audit/audit.pb.h"

namespace steward::cli {

// `now` lists all marks.
inline bool is_in_force(const audit::Order& order, const audit::Overview& now) {
  const Bytes mark = (order.has_mark() ? order.mark() : order.withdraw()).SerializeAsString();
  return std::ranges::contains(now.marks(), mark, &audit::GraphMark::SerializeAsString) ==
         order.has_mark();
}

inline Error at_mark(const Error& error, std::size_t index, std::size_t marks) {
  if (index + 1 == marks) return error;
  return with_sequel(error, "This is only mark " + std::to_string(index + 1) + " of " +
                                std::to_string(marks) +
                                ", so repeat this command after the approval");
}

}  // namespace steward::cli
