// ServiceRunner runs the updates and reads of clients on the service, and does the service's work
// between batches. It is not thread-safe.
#pragma once

#include <cstdint>
#include <utility>

#include "common/bytes.h"
#include "common/time.h"
#include "crypto/key_directory.h"
#include "server/state/execution_progress.h"
#include "server/state/order_trace.h"
#include "server/state/page_set.h"
#include "server/state/prefetcher.h"
#include "service/built_in.h"
#include "steward/read_only.h"
#include "steward/state_machine.h"
#include "wire/client.pb.h"

namespace steward::state {

class ServiceRunner {
 public:
  // All arguments outlive this object. Without `keys`, no client is read-only.
  ServiceRunner(StateMachine& service, const PageSet& pages, const crypto::KeyDirectory* keys,
                ExecutionProgress& progress, OrderTrace& admin_log);

  void begin_batch() { built_in_.begin_batch(); }
  // It returns the result of the update, and counts each of its requests as one update.
  Bytes execute(const wire::Update& update, BytesView signed_part, bool is_operator);
  // It executes a read, and returns a wire::ClaimedResult.
  Bytes execute_with_claim(const wire::Update& update, BytesView signed_part);
  // What operators have changed since the last call, in a few words.
  Bytes take_words() { return std::exchange(words_, {}); }
  void advance_time(TimeStep step) { built_in_.advance_time(step); }
  void finish_batch();

  // `client` is the reader's public key. `is_batch` says that the payload is a client-side batch.
  Bytes read(BytesView client, BytesView payload, bool is_batch = false) const;

  // Whether this key is one of several operators that are required.
  bool needs_approval(BytesView client) const;
  bool may_read_everything(BytesView client) const {
    return !is_shut_out(client) && built_in_.may_read_everything(client);
  }

  Prefetcher& prefetcher() { return prefetcher_; }

  // It says whether the service can have read-only clients.
  bool serves_readers() const { return for_readers_ != nullptr; }
  const BuiltInService& built_in() const { return built_in_; }
  // It returns null unless the service has deadlines now.
  const BuiltInService* deadlines() const {
    return built_in_.has_deadlines() ? &built_in_ : nullptr;
  }
  std::uint64_t records() const { return service_.size(); }
  // It returns how many bytes the service has yet to move from pages to records.
  std::uint64_t unmoved_bytes() const;
  void add_status(wire::StatusReply& reply) const;

 private:
  // A user's service has no rules that could grant such an operator any right.
  bool is_shut_out(BytesView client) const {
    return !built_in_.is_store() && needs_approval(client);
  }
  Bytes serve(const Author& author, BytesView payload, bool only_reads = false);
  Bytes apply(const Author& author, BytesView payload, bool only_reads);

  StateMachine& service_;
  BuiltInService& built_in_;
  ReadOnlyClients* const for_readers_;
  Prefetcher prefetcher_;
  const PageSet& pages_;
  const crypto::KeyDirectory* const keys_;
  ExecutionProgress& progress_;
  OrderTrace& admin_log_;
  Bytes words_;
};

}  // namespace steward::state
