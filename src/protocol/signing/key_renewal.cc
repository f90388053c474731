#include "protocol/signing/key_renewal.h"

#include <algorithm>

#include "common/check.h"
#include "common/probe.h"
#include "protocol/signing/counters.h"
#include "wire/schema.h"

namespace steward::site {
namespace {

// The site abandons an attempt when the timer of one phase has expired this often.
constexpr std::uint32_t kMaxWaits = 10;
// At most this many of the kept epochs are set aside for retractions.
constexpr std::uint64_t kMaxReservedEpochs = 8;

// A server with a share of this epoch can still catch up after one more renewal. That leaves room
// for one retraction for each faulty dealer, and for a server that crashed after it was done and
// before it stored its share.
crypto::ShareEpoch oldest_safe_epoch(Quorums site, crypto::ShareEpoch next) {
  const std::uint64_t reserved = std::min<std::uint64_t>(site.faults, kMaxReservedEpochs) + 1;
  return std::max(next + reserved, ShareEpochs::kKeptEpochs) - ShareEpochs::kKeptEpochs;
}

}  // namespace

KeyRenewal::KeyRenewal(crypto::SitePublicKeyPtr dealt, Quorums site, wire::Domain domain,
                       SiteId self, Rules rules)
    : site_(site),
      rules_(rules),
      epochs_(std::move(dealt), site, std::move(domain), self),
      deals_(site, epochs_),
      notes_(epochs_) {}

Refusal KeyRenewal::refuse_order(std::uint64_t share_epoch) const {
  if (!possible()) return &counters::kNotRenewable;
  if (share_epoch > key()->epoch() || epochs_.renewed_since(share_epoch, rules_)) {
    return &counters::kRenewalOtherEpoch;
  }
  return phase_ == Phase::kIdle ? nullptr : &counters::kRenewalRunning;
}

Refusal KeyRenewal::on_order(std::uint64_t share_epoch) {
  if (Refusal refusal = refuse_order(share_epoch)) return refusal;
  epochs_.waive_lagging_before(oldest_safe_epoch(site_, epochs_.next_epoch()));
  return on_interval();
}

bool KeyRenewal::paused() const {
  return phase_ == Phase::kIdle &&
         epochs_.lagging().waits_before(oldest_safe_epoch(site_, epochs_.next_epoch()));
}

Refusal KeyRenewal::on_interval() {
  if (!possible() || phase_ != Phase::kIdle) return &counters::kRenewalRunning;
  if (paused()) {
    timer_change_ = true;
    return &counters::kRenewalPaused;
  }
  begin(rules_.has(Feature::kFreshDealKeys) ? Phase::kOffering : Phase::kDealing);
  return nullptr;
}

Refusal KeyRenewal::refuse(ServerIndex from, const wire::RefreshMessage& message) const {
  if (!possible() || from >= site_.peers) return &counters::kRenewalImpossible;
  if (message.has_deal()) {
    if (phase_ != Phase::kDealing) return &counters::kLateDeal;
    return deals_.refuse_deal(from, message.deal());
  }
  if (message.has_complaint()) return deals_.refuse_complaint(from, message.complaint(), rules_);
  if (message.has_done()) return refuse_done(from, message.done());
  if (message.has_offer()) return refuse_offer(from, message.offer());
  if (message.has_note()) return notes_.refuse(from, message.note());
  return message.has_recovery() ? refuse_recovery(from, message.recovery())
                                : &counters::kEmptyRenewal;
}

Refusal KeyRenewal::refuse_offer(ServerIndex from, const Bytes& encoded) const {
  wire::RefreshOffer in;
  if (!in.ParseFromString(encoded)) return &counters::kBadOffer;
  if (phase_ != Phase::kOffering || in.round() != round()) return &counters::kLateOffer;
  return deals_.refuse_offer(from, in);
}

Refusal KeyRenewal::refuse_done(ServerIndex from, const wire::RefreshDone& in) const {
  if (epochs_.awaits_confirmation(from, in)) return nullptr;
  const bool due = phase_ == Phase::kChecking && in.share_epoch() == epochs_.next_epoch();
  if (!due) return &counters::kLateDone;
  return in.key_digest() == deals_.next_digest() ? nullptr : &counters::kDoneWithOtherKey;
}

Refusal KeyRenewal::refuse_recovery(ServerIndex from, const Bytes& encoded) const {
  const auto message = wire::read<wire::RecoveryMessage>(encoded, "recovery message");
  if (!message) return &counters::kBadShareRecovery;
  // A request replaces a spare key, to which deals are being encrypted now.
  if (message->has_request() && phase_ == Phase::kDealing) return &counters::kRequestWhileDealing;
  return epochs_.recovery().refuse(from, *message);
}

Refusal KeyRenewal::on_message(ServerIndex from, const wire::RefreshMessage& message) {
  if (Refusal refusal = refuse(from, message)) return refusal;
  if (message.has_complaint()) return on_complaint(from, message.complaint());
  if (message.has_deal()) {
    deals_.add_deal(from, message.deal());
    if (deals_.deal_count() == site_.peers) begin(Phase::kChecking);
  } else if (message.has_done()) {
    on_done(from, message.done());
  } else if (message.has_offer()) {
    deals_.add_offer(from, message.offer());
    if (deals_.offer_count() == site_.peers) begin(Phase::kDealing);
  } else if (message.has_note()) {
    return on_note(from, message.note());
  } else {
    if (!rules_.has(Feature::kShareRecovery)) return &counters::kEmptyRenewal;
    epochs_.on_recovery(from, message.recovery());
  }
  return nullptr;
}

Refusal KeyRenewal::on_complaint(ServerIndex from, const wire::RefreshComplaint& in) {
  if (!deals_.judge(from, in)) return &counters::kFalseComplaint;
  if (in.share_epoch() == epochs_.next_epoch()) {
    if (phase_ == Phase::kChecking) update_next_key();
    return nullptr;
  }
  epochs_.mark_for_retraction(in.share_epoch(), in.dealer());
  if (phase_ == Phase::kIdle) retract_wrong_deals();
  return nullptr;
}

void KeyRenewal::on_done(ServerIndex from, const wire::RefreshDone& in) {
  if (epochs_.awaits_confirmation(from, in)) return epochs_.on_confirmed(from);
  deals_.add_done(from, in);
  if (deals_.done().size() == site_.peers) change_epoch();
}

Refusal KeyRenewal::on_note(ServerIndex from, const Bytes& note) {
  if (!rules_.has(Feature::kShareEpochRecovery)) return &counters::kEmptyRenewal;
  wire::RefreshPage page;
  STEWARD_CHECK(page.ParseFromString(note));
  if (!notes_.add(from, note, page.confirmed_epoch(), rules_)) return nullptr;
  crypto::SitePublicKeyPtr noted = epochs_.renewable()->decode_epoch(page.key());
  if (!noted || noted->epoch() != page.confirmed_epoch()) return &counters::kBadNote;
  epochs_.adopt(std::move(noted));
  // A correct server has made the note, so neither call fails.
  if (deals_.load_offers(page)) (void)epochs_.load_spares(page);
  notes_.clear();
  deals_.forget_complaints();
  become_idle();
  return nullptr;
}

Refusal KeyRenewal::on_phase_timer() {
  if (phase_ == Phase::kIdle) return &counters::kIdlePhaseTimeout;
  timer_change_ = true;
  if (phase_ == Phase::kOffering && deals_.offer_count() >= site_.peers - site_.faults) {
    begin(Phase::kDealing);
  } else if (phase_ == Phase::kDealing && deals_.dealer_count() >= site_.peers - site_.faults) {
    begin(Phase::kChecking);
  } else if (phase_ == Phase::kChecking && deals_.done().size() >= site_.quorum()) {
    change_epoch();
  } else if (++waits_ >= kMaxWaits) {
    ++abandoned_;
    become_idle();
    return &counters::kRenewalAbandoned;
  }
  return nullptr;
}

// The attempt could otherwise create deals that the change must not discard (epochs/kept_key.h).
bool KeyRenewal::yield_to_change() {
  if (phase_ == Phase::kIdle || !rules_.has(Feature::kChangeEndsRenewal)) return false;
  probe<"key renewal yields to a change">();
  ++abandoned_;
  become_idle();
  has_yielded_ = true;
  return true;
}

void KeyRenewal::begin(Phase phase) {
  has_yielded_ = false;
  phase_ = phase;
  waits_ = 0;
  timer_change_ = true;
  if (phase == Phase::kDealing) deals_.begin_dealing();
  if (phase == Phase::kChecking) update_next_key();
}

void KeyRenewal::update_next_key() {
  if (deals_.deal_count() >= site_.one_correct()) return deals_.compute_next_key();
  ++abandoned_;  // More servers are faulty than the site tolerates.
  become_idle();
}

void KeyRenewal::change_epoch() {
  epochs_.advance(deals_.outcome(), rules_);
  deals_.forget_complaints_before(epochs_.first_kept_epoch());
  probe<"key shares renewed">();
  ++completed_;
  become_idle();
}

void KeyRenewal::become_idle() {
  begin(Phase::kIdle);
  deals_.end_attempt();
  retract_wrong_deals();
}

void KeyRenewal::retract_wrong_deals() {
  if (epochs_.retract(rules_)) deals_.forget_complaints_before(epochs_.first_kept_epoch());
}

crypto::Needed KeyRenewal::needed_by(ServerIndex holder) const {
  const Bytes spare = epochs_.spare_of(holder).key;
  return {round(), spare, epochs_.retractable_deals(holder), {}, request_round()};
}

void KeyRenewal::collect(PageChanges& changes, PageKey base) const {
  if (!possible()) return;
  wire::RefreshPage page;
  page.set_phase(static_cast<std::uint32_t>(phase_));
  page.set_waits(waits_);
  page.set_completed(completed_);
  page.set_abandoned(abandoned_);
  epochs_.collect(page, changes, base + 1);
  deals_.collect(page);
  notes_.collect(page);
  changes[base] = page.SerializeAsString();
}

bool KeyRenewal::load(const std::map<PageKey, Bytes>& pages, PageKey base) {
  if (!possible()) return true;
  const auto found = pages.find(base);
  wire::RefreshPage page;
  if (found == pages.end() || !page.ParseFromString(found->second)) return false;
  if (page.phase() > static_cast<std::uint32_t>(Phase::kOffering)) return false;
  if (!epochs_.load(page, pages, base + 1) || !deals_.load(page)) return false;
  phase_ = static_cast<Phase>(page.phase());
  if (phase_ == Phase::kIdle && !deals_.is_empty()) return false;
  notes_.load(page);
  waits_ = page.waits();
  completed_ = page.completed();
  abandoned_ = page.abandoned();
  if (phase_ == Phase::kChecking) update_next_key();
  has_yielded_ = false;
  timer_change_ = false;  // The logical machine keeps its timers in its own page.
  return true;
}

void KeyRenewal::check_invariants() const {
  STEWARD_CHECK(phase_ != Phase::kIdle || deals_.is_empty());
  STEWARD_CHECK((phase_ == Phase::kChecking) == (deals_.next_key() != nullptr));
  epochs_.check_invariants();
}

}  // namespace steward::site
