// Keeps a server whose store is not admitted from starting its ordering
// (docs/protocols/state-loss.md#quarantine). The quarantine ends with a founding, or when a quorum
// of the site votes, so that the server can recover. The server then opens its store again, as it
// does for a chain link. Quarantine also answers the questions of other servers, and takes back the
// admission when the ordering finds that the site has lost state.
//
// Servers and trusted nodes both have one. Answers may be lies. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "server/ordering/ordering.h"
#include "server/replica/epoch/epoch_exchange.h"
#include "server/replica/epoch/founder.h"
#include "server/replica/process_memory.h"
#include "server/step/outbox.h"
#include "server/step/store_layout.h"
#include "server/step/timer.h"
#include "server/verify/inbound.h"
#include "wire/client.pb.h"
#include "wire/envelope.pb.h"

namespace steward::replica {

class Quarantine {
 public:
  // All references outlive this object.
  Quarantine(const ordering::EpochConfig& epoch, EpochExchange& exchange,
             std::shared_ptr<ProcessMemory> memory, step::Outbox& box);

  // The host has prepared the store (store_admission.h). Any other is held, as an empty one is.
  ordering::Confirmation open(const step::layout::Stored& stored);
  void start();
  bool holds() const { return holds_; }  // This stays the same while the store is open.
  // Whether this request needs the batches in the log of a store that it holds.
  bool needs_replay_for(const verify::ClientInbound& request) const;
  bool is_contradicted() const { return record_.reason() == wire::QUARANTINE_CONTRADICTED; }
  // Drops what would make the ordering act from this step's output, but keeps its writes.
  void drop_actions();

  // Returns whether the message was one of its own. `running` is null until the ordering has
  // started, and `has_ended` says whether this server has executed the epoch's final batch.
  bool on_message(ServerId from, const verify::Inbound& message, const ordering::Ordering* running,
                  bool has_ended);
  void on_request(step::ConnectionId connection, const verify::FoundingAsked& asked);
  void on_timer(step::TimerClass timer);  // kQuarantine or kFoundingStored
  // If the site has lost state, nothing of this step leaves, and the server opens its store again.
  void finish_step(const ordering::Ordering& running);

  // Answers a probe of a server that runs no ordering, or that of a trusted node.
  void answer_probe(step::ConnectionId connection, std::uint64_t id);
  void add_status(wire::StatusReply& reply) const;

 private:
  std::uint32_t epoch_number() const { return exchange_.chain().current().number; }
  bool is_run_confirmed() const;
  void store();
  void answer(ServerId to, const wire::QuarantineQuestion& question,
              const ordering::Ordering* running, bool has_ended);
  void on_answer(ServerId from, const wire::QuarantineAnswer& answer);
  void on_founded();
  template <class Predicate>
  std::uint32_t count_peers(const Predicate& predicate) const;
  bool awaits_founding() const;
  bool needs_readmission() const;

  const ordering::EpochConfig& epoch_;
  EpochExchange& exchange_;
  const std::shared_ptr<ProcessMemory> memory_;
  step::Outbox& box_;
  step::Timer timer_;
  Founder founder_;

  wire::Quarantine record_;
  bool holds_ = false;
  bool is_leaving_ = false;  // The store says otherwise until the recovery has begun.
  bool has_run_ = false;
  std::uint32_t rounds_ = 0;
  std::map<ServerId, wire::QuarantineAnswer> answers_;  // the last of each server
};

}  // namespace steward::replica
