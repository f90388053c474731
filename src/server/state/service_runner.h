// ServiceRunner runs the updates and reads of clients on the service, and does the service's work
// between batches. It is not thread-safe.
#pragma once

#include <cstdint>

#include "common/bytes.h"
#include "common/time.h"
#include "crypto/key_directory.h"
#include "server/state/execution_progress.h"
#include "server/state/order_trace.h"
#include "server/state/page_set.h"
#include "server/state/prefetcher.h"
#include "service/guarded.h"
#include "service/signals.h"
#include "service/timed.h"
#include "steward/state_machine.h"
#include "wire/client.pb.h"

namespace steward::state {

class ServiceRunner {
 public:
  // All arguments outlive this object. Without `keys`, no client is read-only.
  ServiceRunner(StateMachine& service, const PageSet& pages, const crypto::KeyDirectory* keys,
                ExecutionProgress& progress, OrderTrace& admin_log);

  void begin_batch();
  // It returns the result of the update, and counts each of its requests as one update.
  Bytes execute(const wire::Update& update, BytesView signed_part, bool is_operator);
  void advance_time(UnixMs now) {
    if (timed_ != nullptr) timed_->advance_time(now);
  }
  void finish_batch();

  // `client` is the reader's public key. `is_batch` says that the payload is a client-side batch.
  Bytes read(BytesView client, BytesView payload, bool is_batch = false) const;

  Prefetcher& prefetcher() { return prefetcher_; }

  // It says whether the service can have read-only clients.
  bool serves_readers() const;
  // It says whether the service can start and stop the Accountability Graph.
  bool changes_accountability() const;
  // It returns null unless the service has deadlines now.
  const Timed* deadlines() const {
    return timed_ != nullptr && timed_->has_deadlines() ? timed_ : nullptr;
  }
  // These three are as in Signals and Guarded, for any service.
  std::uint64_t signal(wire::Signal which) const {
    return signals_ == nullptr ? 0 : signals_->signal(which);
  }
  bool may_read_everything(BytesView client) const {
    return guarded_ == nullptr || guarded_->may_read_everything(client);
  }
  std::uint64_t refusals() const { return guarded_ == nullptr ? 0 : guarded_->refusals(); }
  std::uint64_t records() const { return service_.size(); }
  // It returns how many bytes the service has yet to move from pages to records.
  std::uint64_t unmoved_bytes() const;
  void add_status(wire::StatusReply& reply) const;

 private:
  Bytes serve(const Author& author, BytesView payload);
  Bytes serve_reader(const Author& author, BytesView payload);

  StateMachine& service_;
  Timed* const timed_;  // This is the service, if it can have deadlines.
  const Signals* const signals_;
  Guarded* const guarded_;
  Prefetcher prefetcher_;
  const PageSet& pages_;
  const crypto::KeyDirectory* const keys_;
  ExecutionProgress& progress_;
  OrderTrace& admin_log_;
};

}  // namespace steward::state
