// Takes replies in RESP2 or RESP3 from a stream that is cut anywhere. It shares no code with the
// gateway. Every aggregate becomes an array, every null a plain one, and a double a bulk string.
#pragma once

#include <optional>

#include "common/bytes.h"
#include "service/request/kv.pb.h"

namespace steward::sim {

class RespReader {
 public:
  void add(BytesView bytes) { input_ += bytes; }
  // A line that is not RESP becomes an error with the code GARBLED, which no user accepts.
  std::optional<kv::Value> next();

 private:
  Bytes input_;
};

}  // namespace steward::sim
