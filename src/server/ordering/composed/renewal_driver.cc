#include "server/ordering/composed/renewal_driver.h"

#include <utility>

#include "server/ordering/counters.h"

namespace steward::ordering {

RenewalDriver::RenewalDriver(crypto::SiteKeySharePtr share, const site::LogicalMachine& machine,
                             const step::OrderState& order, site::EventQueue& queue,
                             SiteSigner& signer, EvidenceKeeper& evidence, step::Outbox& box)
    : machine_(machine),
      queue_(queue),
      signer_(signer),
      box_(box),
      shares_(std::move(share), order.rules(), ShareDriver::Broadcast::kEverything, evidence, box) {
}

void RenewalDriver::follow_machine() {
  forget_useless();
  if (auto keys = shares_.follow(machine_.key_refresh(), machine_.refresh_rules())) {
    signer_.set_keys(std::move(keys));
  }
}

void RenewalDriver::forget_useless() {
  queue_.forget_renewals_unless(
      [this](const Bytes& event) { return machine_.renewal_slot(event).has_value(); });
}

void RenewalDriver::on_message(ServerId from, const verify::RefreshReceived& in) {
  const bool costly = site::is_costly_to_judge(in.event);
  if (costly && !shares_.may_check(from.server)) return;
  if (!enqueue(in.event) && costly) shares_.on_checked_in_vain(from.server);
}

void RenewalDriver::on_command(const Bytes& event) {
  if (!machine_.key_refresh().possible()) return box_.count(counters::kNotRenewable);
  enqueue(event);
}

// A message that comes too early is dropped too, because its sender repeats it.
bool RenewalDriver::enqueue(const Bytes& event) {
  const auto slot = machine_.renewal_slot(event);
  if (!slot) {
    box_.count(counters::kUselessRenewal);
    return false;
  }
  queue_.add_renewal(*slot, event);
  return true;
}

void RenewalDriver::on_result(const site::SigningResult& result) {
  if (auto keys = shares_.on_result(machine_.key_refresh(), result)) {
    signer_.set_keys(std::move(keys));
  }
}

}  // namespace steward::ordering
