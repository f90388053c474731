// This server's part in the renewal of its site's key shares (docs/protocols/site-keys.md#renewal).
// It queues the renewal's messages for ordering, and follows what the logical machine makes of
// them. Not thread-safe.
#pragma once

#include "protocol/site/event_queue.h"
#include "protocol/site/logical_machine.h"
#include "server/ordering/share_driver.h"
#include "server/ordering/site_signer.h"
#include "server/step/replicated_state.h"

namespace steward::ordering {

class RenewalDriver {
 public:
  // All references outlive this object.
  RenewalDriver(crypto::SiteKeySharePtr share, const site::LogicalMachine& machine,
                const step::OrderState& order, site::EventQueue& queue, SiteSigner& signer,
                EvidenceKeeper& evidence, step::Outbox& box);

  // The machine's state may have changed. The first call gives the signer its keys.
  void follow_machine();
  void forget_useless();
  void on_message(ServerId from, const verify::RefreshReceived& in);
  void on_command(const Bytes& event);
  void on_result(const site::SigningResult& result);
  void on_timer() { shares_.on_timer(machine_.key_refresh()); }  // TimerClass::kRefresh

  void add_status(wire::StatusReply& reply) const {
    shares_.add_status(machine_.key_refresh(), reply);
  }
  void check_invariants() const { shares_.check_invariants(); }

 private:
  bool enqueue(const Bytes& event);  // false if it is of no use now

  const site::LogicalMachine& machine_;
  site::EventQueue& queue_;
  SiteSigner& signer_;
  step::Outbox& box_;
  ShareDriver shares_;
};

}  // namespace steward::ordering
