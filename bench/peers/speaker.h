// One connection's side of a store's protocol, without the socket. Whatever is not the expected
// answer aborts: a benchmark that counted errors would look fast.
#pragma once

#include <memory>
#include <vector>

#include "common/bytes.h"
#include "peers/plan.h"

namespace steward::bench {

struct Request {
  Bytes key;       // Each key that is read has been written.
  Bytes value;     // It is empty in a read.
  double due = 0;  // in seconds since the run began
};

class Speaker {
 public:
  virtual ~Speaker() = default;
  // Appends to `out`.
  virtual void ask(const Request& request, Bytes& out) = 0;
  // Returns the `due` of each request whose answer has become whole.
  virtual std::vector<double> hear(BytesView in, Bytes& out) = 0;
};

std::unique_ptr<Speaker> speak_redis();
std::unique_ptr<Speaker> speak_etcd(const Plan& plan);  // gRPC, whose answers come in any order

}  // namespace steward::bench
