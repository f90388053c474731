// Under `recovery = "epoch"`, Quarantine keeps a server whose store is empty or restored from
// starting its ordering (docs/protocols/state-loss.md#quarantine). The server may start when its
// site is intact without it, when its site can have promised nothing in this epoch, or when the
// operators attest that its copy is complete. Quarantine also answers the same question for other
// servers, and stops a server whose site is contradicted.
//
// Servers and trusted nodes both have one. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "server/ordering/ordering.h"
#include "server/replica/epoch/epoch_exchange.h"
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
  Quarantine(const ordering::EpochConfig& epoch, EpochExchange& exchange, step::Outbox& box)
      : epoch_(epoch), exchange_(exchange), box_(box), timer_(step::TimerClass::kQuarantine, box) {}

  // `restored` is the operator's declaration. Returns whether the ordering has to take the store
  // for a copy, which an earlier process may have been told.
  bool open(const step::layout::Stored& stored, bool restored,
            std::shared_ptr<ProcessMemory> memory);
  void start();
  bool holds() const { return record_.reason() != wire::QUARANTINE_NONE; }
  // Whether it holds a store on which the ordering has run in this epoch.
  bool holds_used_store() const { return holds() && has_run_; }

  // Returns whether the message was one of its own. `running` is null until the ordering has
  // started, and `has_ended` says whether this server has executed the epoch's final batch.
  bool on_message(ServerId from, const verify::Inbound& message, const ordering::Ordering* running,
                  bool has_ended);
  void on_timer();
  // Whether this is a statement that counts although the ordering has not started.
  bool takes(const verify::ClientInbound& message) const;
  // The ordering gets the statement too, because it waits for the same sites after its start.
  void declare_gone(const verify::DeclaredGone& statement, ordering::Ordering& ordering);
  // The quarantine of a copy ends when as many operators have attested as a change needs.
  void attest(const verify::CopiesAttested& statement);
  // If the site has lost state, nothing of this step leaves, and the server opens its store again.
  void finish_step(const ordering::Ordering& running);

  void add_status(wire::StatusReply& reply) const;

 private:
  // Each of these was true of the sender at some time after this store began.
  struct Witness {
    bool has_not_heard = false;
    bool has_not_ended = false;
    bool is_intact = false;  // This one is from its last answer.
  };

  bool is_enabled() const;
  bool can_be_attested() const;
  void store();
  void answer(ServerId to, std::uint64_t nonce, const ordering::Ordering* running, bool has_ended);
  void on_answer(ServerId from, const wire::QuarantineAnswer& answer);
  void review();
  template <class Predicate>
  std::uint32_t count(SiteId site, const Predicate& predicate) const;
  bool is_silent(SiteId site) const;
  bool other_sites_attest(bool Witness::*fact) const;
  bool is_site_intact() const;
  bool may_hold_other_batches() const;
  bool is_site_known() const;

  const ordering::EpochConfig& epoch_;
  EpochExchange& exchange_;
  step::Outbox& box_;
  step::Timer timer_;

  std::shared_ptr<ProcessMemory> memory_;
  wire::Quarantine record_;
  bool is_stored_ = false;  // The store has a record, which may be another one.
  bool is_unsaved_ = false;
  bool is_blank_ = false;
  bool has_run_ = false;
  bool has_batches_ = false;  // The store's log or snapshot holds batches of this epoch.
  std::uint32_t rounds_ = 0;
  std::map<ServerId, Witness> witnesses_;
  std::set<SiteId> gone_;
  std::set<Bytes> attesting_operators_;
};

}  // namespace steward::replica
