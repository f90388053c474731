// Checks the sequence numbers that executors claim for their reads. A client believes f+1 of them,
// so a faulty one could otherwise make it wait for a state that never comes
// (docs/protocols/trusted-nodes.md). Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>

#include "client/trust.h"
#include "common/bytes.h"
#include "wire/client.pb.h"

namespace steward::client {

// Returns the sequence number that a receipt of this executor proves, or nullopt if it is forged.
using ReadReceipt = std::function<std::optional<Sequence>(ServerIndex executor, const Bytes&)>;

class Receipts {
 public:
  // Receipts count from `start`, the position at which the epoch began.
  Receipts(Trust trust, ReadReceipt read, Sequence start = 0)
      : trust_(std::move(trust)), read_(std::move(read)), start_(start) {}

  // Always true in a site without executors.
  bool covers(ServerIndex from, const wire::QueryReply& reply);

 private:
  Trust trust_;
  ReadReceipt read_;
  Sequence start_;
  std::map<std::size_t, Sequence> proven_;  // by site, because a whole site may be Byzantine
  std::set<ServerIndex> forgers_;           // Their receipts are not verified again.
};

}  // namespace steward::client
