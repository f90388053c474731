// The cluster into which keys are imported. Several transactions can be under way, and their order
// among each other is open. Each sees the effects of those that were answered before it began.
#pragma once

#include <functional>
#include <initializer_list>
#include <memory>
#include <vector>

#include "client/connect/backend.h"
#include "service/exchange/sender_clock.h"
#include "service/request/kv.pb.h"

namespace steward::cli::importing {

using Commands = std::vector<kv::Command>;

kv::Command command_of(std::initializer_list<BytesView> words);

// Whether the cluster has not answered, so that another attempt may succeed.
bool is_unanswered(const Error& error);
// Returns the first error among the replies. Its code is kTooLarge if the store is full.
Status check_replies(const kv::Response& response, BytesView tolerated = {});

class Target {
 public:
  struct Transaction;
  using Pending = std::shared_ptr<Transaction>;  // Dropping it does not cancel the transaction.
  // Runs the backend's handlers that are ready. If it `waits`, it runs at least one.
  using Pump = std::function<void(bool waits)>;

  // `backend` outlives it.
  Target(connect::Backend& backend, Pump pump);

  // With a `watch`, the transaction does nothing if that key has changed, and fails as unanswered.
  Pending start(Commands commands, const Bytes& watch = {});
  // The response has the store's memory and a reply for each command, which may be an error.
  Result<kv::Response> finish(const Pending& pending);
  // It does both, and also fails if a reply is an error.
  Result<kv::Response> run(Commands commands, const Bytes& watch = {});

 private:
  void send(const Pending& pending);
  void take(const Pending& pending, const Result<connect::Answer>& answer);

  connect::Backend& backend_;
  const Pump pump_;
  kv::SenderClock clock_;
  Sequence seen_ = 0;
};

}  // namespace steward::cli::importing
