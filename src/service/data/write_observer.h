// A Keyspace tells its observer of each change, so that no command can make one unnoticed.
#pragma once

#include <cstdint>

#include "common/bytes.h"
#include "service/request/key_type.h"

namespace steward::kv {

enum class Write : std::uint8_t {
  kBeforeStore,  // It precedes each of the next three.
  kPut,
  kAppend,
  kPutCollection,
  kErase,
  kExpire,  // An expired key is about to be removed.
  kSetDeadline,
  kDropDeadline,
  kClear,
};

class WriteObserver {
 public:
  virtual ~WriteObserver() = default;
  // kPut has the value. kPutCollection has the name of the type, if the key did not have it before.
  virtual void on_write(Write write, BytesView key, BytesView value) = 0;
  // A command on a collection names its keyspace notification itself.
  virtual void on_event(BytesView key, KeyType type, std::string_view event) = 0;
};

}  // namespace steward::kv
