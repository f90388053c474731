// What a request asks of the cluster, as far as that can be told before it is answered.
#pragma once

#include <cstddef>

#include "service/request/checked_command.h"

namespace steward::kv {

struct Load {
  void add(const CheckedCommand& command);

  std::size_t bytes = 0;     // of the payload
  std::size_t commands = 0;  // once for each key; one that walks the store counts as thousands
  std::size_t values = 0;    // replies that may be long
  std::size_t reserved = 0;  // for the result, unless it is a short one of a query
};

}  // namespace steward::kv
