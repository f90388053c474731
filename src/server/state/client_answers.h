// What a server tells clients: what became of their updates, and the results of reads, which may
// have to wait until the state is new enough. Bounded. Not thread-safe.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "server/state/execution.h"
#include "server/state/signal_waiters.h"
#include "server/step/outbox.h"

namespace steward::state {

class ClientAnswers final : public step::Replies {
 public:
  // Both outlive it.
  // Reads and probes wait while the state is of a version below `oldest_served`. A client signs its
  // first update only after a probe, so that update is ordered after the raise too.
  ClientAnswers(Execution& execution, step::Outbox& box, std::uint32_t epoch = 0,
                Rules oldest_served = Rules::oldest())
      : execution_(execution), box_(box), epoch_(epoch), oldest_served_(oldest_served) {}

  // False: it has to be ordered.
  bool answer_executed(step::ConnectionId connection, const site::UpdateKey& key, BytesView origin);
  // Notes that a client has sent this server an update that has to be ordered. `kept` is false if
  // the server has dropped it.
  void asked(const site::UpdateKey& key, bool kept);
  // An executor adds this receipt to its answers to reads. It outlives this object's last read.
  void show_receipt(const Bytes& receipt) { receipt_ = &receipt; }
  // Without a signer, no claim is signed.
  void sign_claims_with(std::shared_ptr<const crypto::Signer> signer) {
    signer_ = std::move(signer);
  }
  // The read also waits until the site's own order is executed up to `horizon`. Without one, it is
  // dropped.
  void read(step::ConnectionId connection, const wire::Query& query,
            std::optional<Sequence> horizon = 0);
  void on_executed_batches(Sequence executed);
  // Adds the counters of wire/status_counters.h.
  void add_status(wire::StatusReply& status) const;

  std::vector<site::UpdateKey> send_replies() override;
  // Its two halves:
  void tell(wire::Reply reply);
  // Sets a timer for each waiting read that can now be answered.
  void schedule_waiting();
  void on_timer(std::uint64_t turn);

 private:
  bool is_due(const wire::Query& query, Sequence horizon) const {
    const bool is_served =
        execution_.rules().includes(oldest_served_) || query.id() == wire::kEpochProbeId;
    return is_served && query.min_sequence() <= execution_.position() &&
           horizon <= executed_batches_;
  }
  void answer(step::ConnectionId connection, const wire::Query& query);
  void answer_signals();
  void count_refusals();

  struct Parked {
    step::ConnectionId connection;
    wire::Query query;
    Sequence horizon = 0;
    std::uint64_t turn = 0;  // the number of its timer, once that is set
  };
  struct Waiting {
    std::deque<Parked> queries;
    std::size_t bytes = 0;
  };

  struct Unanswered {
    std::map<std::uint64_t, std::uint64_t> timestamps;  // by session
    std::uint64_t asked_at = 0;                         // `waits_ended_` at the key's last attempt
  };

  Execution& execution_;
  step::Outbox& box_;
  const std::uint32_t epoch_;  // its number
  const Rules oldest_served_;
  const Bytes* receipt_ = nullptr;
  std::shared_ptr<const crypto::Signer> signer_;
  Sequence executed_batches_ = 0;
  // The waiting reads were last examined at this position and that number, and none has come since.
  std::optional<std::pair<Sequence, Sequence>> scheduled_at_;
  std::map<Bytes, Waiting> parked_;  // by client key
  std::size_t parked_bytes_ = 0;
  // The updates that each client key has sent here, and that this server has kept and not answered.
  std::map<Bytes, Unanswered> unanswered_;
  std::uint64_t updates_asked_ = 0;
  std::uint64_t waits_ended_ = 0;
  std::uint64_t turns_ = 0;
  SignalWaiters signal_waiters_;
  std::uint64_t counted_refusals_ = 0;
};

}  // namespace steward::state
