#include "server/ordering/composed/renewal_driver.h"

#include <utility>

#include "common/check.h"
#include "server/ordering/counters.h"

namespace steward::ordering {
namespace {

// A message is repeated until the log shows it.
constexpr Duration kRepeatRenewal = 500ms;

bool is_request(const wire::RefreshMessage& message) {
  wire::RecoveryMessage recovery;
  return recovery.ParseFromString(message.recovery()) && recovery.has_request();
}

const char* name_of(site::KeyRenewal::Phase phase) {
  switch (phase) {
    case site::KeyRenewal::Phase::kIdle:
      return "idle";
    case site::KeyRenewal::Phase::kOffering:
      return "offering";
    case site::KeyRenewal::Phase::kDealing:
      return "dealing";
    case site::KeyRenewal::Phase::kChecking:
      return "checking";
  }
  return "";
}

}  // namespace

RenewalDriver::RenewalDriver(crypto::SiteKeySharePtr share, const site::LogicalMachine& machine,
                             const step::OrderState& order, site::EventQueue& queue,
                             SiteSigner& signer, EvidenceKeeper& evidence, step::Outbox& box)
    : machine_(machine),
      order_(order),
      queue_(queue),
      signer_(signer),
      evidence_(evidence),
      box_(box),
      keeper_(box.self().server, std::move(share), order.rules()),
      timer_(step::TimerClass::kRefresh, box) {}

void RenewalDriver::follow_machine() {
  forget_useless();
  site::KeeperActions actions;
  keeper_.set_rules(machine_.refresh_rules());
  keeper_.follow(machine_.key_refresh(), actions);
  for (const auto& [epoch, dealer] : machine_.key_refresh().deals().faulty_dealers()) {
    evidence_.keep(dealer, wire::OFFENCE_WRONG_DEAL, {});
  }
  perform(std::move(actions));
}

void RenewalDriver::forget_useless() {
  queue_.forget_renewals_unless(
      [this](const Bytes& event) { return machine_.renewal_slot(event).has_value(); });
}

// The limit is on the peer that brings a message and not on its signer, or a faulty peer could use
// up the checks of a correct one by replaying its old deals.
void RenewalDriver::on_message(ServerId from, const verify::RefreshReceived& in) {
  const bool costly = site::is_costly_to_judge(in.event);
  if (costly && checks_in_vain_[from.server] >= kMaxChecksInVain) {
    return box_.count(counters::kExcessRenewals);
  }
  if (enqueue(in.event) || !costly) return;
  ++checks_in_vain_[from.server];
  timer_.start(kRepeatRenewal);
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
  queue_.add_renewal(*slot, event, order_.rules().has(Feature::kWatchedRenewals));
  return true;
}

void RenewalDriver::on_result(const site::SigningResult& result) {
  site::KeeperActions actions;
  keeper_.on_result(machine_.key_refresh(), result, actions);
  perform(std::move(actions));
}

void RenewalDriver::on_timer() {
  timer_.on_fired();
  checks_in_vain_.clear();
  site::KeeperActions actions;
  keeper_.tick(machine_.key_refresh(), actions);
  perform(std::move(actions));
}

void RenewalDriver::perform(site::KeeperActions actions) {
  step::Output& out = box_.output();
  for (site::SigningJob& job : actions.jobs) out.jobs.push_back(std::move(job));
  for (const wire::RefreshMessage& message : actions.messages) {
    step::Outgoing& sent = out.sends.emplace_back();
    sent.to = box_.others();  // A site of one server has none, and still orders the message.
    sent.to_self = sent.sign = true;
    sent.kind = wire::KIND_REFRESH;
    sent.body = message.SerializeAsString();
    sent.needs_share_file = message.has_offer() || is_request(message);
  }
  if (actions.new_share) out.new_share = std::move(actions.new_share);
  if (actions.keys) signer_.set_keys(*actions.keys);
  if (keeper_.needs_tick()) timer_.start(kRepeatRenewal);
}

void RenewalDriver::add_status(wire::StatusReply& reply) const {
  const site::KeyRenewal& refresh = machine_.key_refresh();
  reply.set_site_key_scheme(refresh.key()->scheme());
  reply.set_share_epoch(refresh.key()->epoch());
  reply.set_own_share_epoch(keeper_.epoch());
  reply.set_share_dealing(crypto::dealing_of(*refresh.key()));
  reply.set_renewed_epoch(refresh.epochs().renewed_epoch());
  reply.set_own_renewed_epoch(keeper_.signs() ? refresh.epochs().renewed_epoch(box_.self().server)
                                              : 0);
  reply.set_refresh_phase(refresh.paused() ? "paused" : name_of(refresh.phase()));
}

void RenewalDriver::check_invariants() const {
  STEWARD_CHECK(!keeper_.needs_tick() || timer_.is_running());
}

}  // namespace steward::ordering
