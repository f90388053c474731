// A Keyspace tells its observer of each change, so that no command can make one unnoticed.
#pragma once

#include <cstdint>

#include "common/bytes.h"

namespace steward::kv {

enum class Write : std::uint8_t {
  kBeforeStore,  // It precedes each of the next two.
  kPut,
  kAppend,
  kErase,
  kExpire,  // An expired key is about to be removed.
  kSetDeadline,
  kDropDeadline,
  kClear,
};

class WriteObserver {
 public:
  virtual ~WriteObserver() = default;
  // Only kPut has a value.
  virtual void on_write(Write write, BytesView key, BytesView value) = 0;
};

}  // namespace steward::kv
