#include "server/ordering/share_driver.h"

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

ShareDriver::ShareDriver(crypto::SiteKeySharePtr share, Rules rules, Broadcast broadcast,
                         EvidenceKeeper& evidence, step::Outbox& box)
    : broadcast_(broadcast),
      evidence_(evidence),
      box_(box),
      keeper_(box.self().server, std::move(share), rules),
      timer_(step::TimerClass::kRefresh, box) {}

site::SigningKeysPtr ShareDriver::follow(const site::KeyRenewal& renewal, Rules rules) {
  site::KeeperActions actions;
  keeper_.set_rules(rules);
  keeper_.follow(renewal, actions);
  for (const auto& [epoch, dealer] : renewal.deals().faulty_dealers()) {
    evidence_.keep(dealer, wire::OFFENCE_WRONG_DEAL, {});
  }
  return perform(std::move(actions));
}

site::SigningKeysPtr ShareDriver::on_result(const site::KeyRenewal& renewal,
                                            const site::SigningResult& result) {
  site::KeeperActions actions;
  keeper_.on_result(renewal, result, actions);
  return perform(std::move(actions));
}

void ShareDriver::on_timer(const site::KeyRenewal& renewal) {
  timer_.on_fired();
  checks_in_vain_.clear();
  site::KeeperActions actions;
  keeper_.tick(renewal, actions);
  perform(std::move(actions));
}

void ShareDriver::start_timer() { timer_.start(kRepeatRenewal); }

// The limit is on the peer that brings a message and not on its signer, or a faulty peer could use
// up the checks of a correct one by replaying its old deals.
bool ShareDriver::may_check(ServerIndex peer) {
  if (checks_in_vain_[peer] < kMaxChecksInVain) return true;
  box_.count(counters::kExcessRenewals);
  return false;
}

void ShareDriver::on_checked_in_vain(ServerIndex peer) {
  ++checks_in_vain_[peer];
  start_timer();
}

site::SigningKeysPtr ShareDriver::perform(site::KeeperActions actions) {
  step::Output& out = box_.output();
  for (site::SigningJob& job : actions.jobs) out.jobs.push_back(std::move(job));
  for (const wire::RefreshMessage& message : actions.messages) {
    step::Outgoing& sent = out.sends.emplace_back();
    // A site of one server has no others, and still orders the message.
    if (broadcast_ == Broadcast::kEverything || message.has_complaint()) sent.to = box_.others();
    sent.to_self = sent.sign = true;
    sent.kind = wire::KIND_REFRESH;
    sent.body = message.SerializeAsString();
    sent.needs_share_file = message.has_offer() || is_request(message);
  }
  if (actions.new_share) out.new_share = std::move(actions.new_share);
  if (keeper_.needs_tick()) start_timer();
  return actions.keys.value_or(nullptr);
}

void ShareDriver::add_status(const site::KeyRenewal& renewal, wire::StatusReply& reply) const {
  reply.set_site_key_scheme(renewal.key()->scheme());
  reply.set_share_epoch(renewal.key()->epoch());
  reply.set_own_share_epoch(keeper_.epoch());
  reply.set_share_dealing(crypto::dealing_of(*renewal.key()));
  reply.set_renewed_epoch(renewal.epochs().renewed_epoch());
  reply.set_own_renewed_epoch(keeper_.signs() ? renewal.epochs().renewed_epoch(box_.self().server)
                                              : 0);
  reply.set_refresh_phase(renewal.paused() ? "paused" : name_of(renewal.phase()));
}

void ShareDriver::check_invariants() const {
  STEWARD_CHECK(!keeper_.needs_tick() || timer_.is_running());
}

}  // namespace steward::ordering
