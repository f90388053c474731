// One connection's side of a store's protocol, without the socket. Whatever is not the expected
// answer aborts: a benchmark that counted errors would look fast.
#pragma once

#include <memory>

#include "common/bytes.h"

namespace steward::bench {

inline constexpr std::size_t kValueBytes = 200;

class Speaker {
 public:
  virtual ~Speaker() = default;
  // Appends to `out`. Each key that is read has been written.
  virtual void ask(BytesView key, Bytes& out) = 0;
  // How many answers have become whole.
  virtual int hear(BytesView in, Bytes& out) = 0;
};

std::unique_ptr<Speaker> speak_redis(bool writes);
std::unique_ptr<Speaker> speak_etcd(bool writes);  // gRPC; reads are serializable

}  // namespace steward::bench
