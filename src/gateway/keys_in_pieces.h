// Serves one KEYS as a series of SCANs, when the store is too large to search in one request. The
// reply has the guarantees of SCAN, and no key twice. Not thread-safe.
#pragma once

#include <cstddef>
#include <optional>

#include "common/bytes.h"
#include "service/kv/kv.pb.h"

namespace steward::gateway {

class KeysInPieces {
 public:
  explicit KeysInPieces(Bytes pattern) : pattern_(std::move(pattern)) {}

  kv::Command next_command() const;
  // Takes the reply to that command. At the end it returns the reply to KEYS, which may be an
  // error.
  std::optional<kv::Value> take(const kv::Value& reply);

  std::size_t held_bytes() const;

 private:
  Bytes pattern_;
  Bytes cursor_ = "0";
  kv::Values keys_;
  std::size_t encoded_bytes_ = 0;
};

}  // namespace steward::gateway
