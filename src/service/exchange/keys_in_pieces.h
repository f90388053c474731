// Serves one KEYS as a series of SCANs, when the store is too large to search in one request. The
// reply has the guarantees of SCAN, and no key twice. Not thread-safe.
#pragma once

#include <cstddef>
#include <optional>

#include "common/bytes.h"
#include "service/request/kv.pb.h"

namespace steward::kv {

class KeysInPieces {
 public:
  explicit KeysInPieces(Bytes pattern) : pattern_(std::move(pattern)) {}

  Command next_command() const;
  // Takes the reply to that command. At the end it returns the reply to KEYS, which may be an
  // error.
  std::optional<Value> take(const Value& reply);

  std::size_t held_bytes() const;

 private:
  Bytes pattern_;
  Bytes cursor_ = "0";
  Values keys_;
  std::size_t encoded_bytes_ = 0;
};

}  // namespace steward::kv
