// The names of the work in which a server can be stuck. They follow the words "stuck in".
#pragma once

#include "wire/client.pb.h"

namespace steward::wire {

inline const char* to_string(WorkKind kind) {
  if (kind == WORK_STEP) return "one step";
  if (kind == WORK_DISK) return "a write to its disk";
  if (kind == WORK_SIGNING) return "a signing job";
  if (kind == WORK_VERIFYING) return "the check of a message";
  if (kind == WORK_NETWORK) return "its network loop";
  return "other work";
}

}  // namespace steward::wire
