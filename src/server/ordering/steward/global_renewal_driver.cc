#include "server/ordering/steward/global_renewal_driver.h"

#include <utility>

#include "server/ordering/counters.h"
#include "server/ordering/updates.h"
#include "server/verify/renewal_step.h"
#include "wire/sessions.h"

namespace steward::ordering {
namespace {

// The interval between renewals is measured in such ticks, so that the next epoch can continue it.
constexpr Duration kIntervalTick = 500ms;

wire::SignedHeader header_in(const wire::LmEvent& event) {
  wire::SignedHeader header;
  (void)header.ParseFromString(event.refresh());  // The verifier has read it.
  return header;
}

wire::LmEvent event_in(const Bytes& encoded) {
  wire::LmEvent event;
  (void)event.ParseFromString(encoded);  // The verifier has read it.
  return event;
}

// The results of threshold signing are none of the ShareKeeper's business.
bool concerns_share(const site::SigningResult& result) {
  return !std::holds_alternative<site::ShareMade>(result) &&
         !std::holds_alternative<site::Combined>(result) &&
         !std::holds_alternative<site::SharesChecked>(result) &&
         !std::holds_alternative<site::Judged>(result);
}

}  // namespace

GlobalRenewalDriver::GlobalRenewalDriver(const EpochConfig& epoch, crypto::SiteKeySharePtr share,
                                         std::shared_ptr<const crypto::Signer> identity,
                                         GlobalRenewals& renewals, SiteSigner& signer,
                                         EvidenceKeeper& evidence, step::Outbox& box)
    : epoch_(epoch),
      identity_(std::move(identity)),
      renewals_(renewals),
      signer_(signer),
      box_(box),
      shares_(std::move(share), renewals.rules(), ShareDriver::Broadcast::kComplaints, evidence,
              box),
      durable_epoch_(epoch.site_key()->epoch()),
      syncing_epoch_(durable_epoch_) {}

bool GlobalRenewalDriver::is_enabled() const {
  return identity_ && shares_.share() && renewals_.own().possible() &&
         renewals_.rules().has(Feature::kRenewalInGlobalOrder);
}

// The note counts under every cluster version, because a restored disk may be older than the raise.
void GlobalRenewalDriver::start() {
  const crypto::SiteKeySharePtr& share = shares_.share();
  const bool is_dealt = share && share->epoch() == epoch_.site_key()->epoch();
  ordered_keys_ = std::make_shared<const site::SigningKeys>(
      site::SigningKeys{epoch_.site_key(), is_dealt ? share : nullptr});
  if (share) noted_keys_ = site::keys_of_note(renewals_.own(), epoch_.self.server, *share);
  choose_keys();
}

// --- inputs

void GlobalRenewalDriver::on_message(ServerId from, const verify::RefreshReceived& in) {
  if (!is_enabled()) return box_.count(counters::kUselessRenewal);
  if (from == epoch_.self) enqueue(in.event);
  judge_complaint(from.server, in.event);
}

void GlobalRenewalDriver::on_command(const Bytes& event) {
  if (!renewals_.own().possible()) return box_.count(counters::kNotRenewable);
  if (!is_enabled()) return box_.count(counters::kNoRenewal);
  enqueue(event);
}

std::optional<site::RenewalSlot> GlobalRenewalDriver::slot_of(const Bytes& event) const {
  return site::slot_filled_by(event, renewals_.own(), renewals_.rules(), /*site_asks=*/true);
}

void GlobalRenewalDriver::enqueue(const Bytes& event) {
  const auto slot = slot_of(event);
  if (!slot) return box_.count(counters::kUselessRenewal);
  queued_[*slot] = event;
}

void GlobalRenewalDriver::judge_complaint(ServerIndex peer, const Bytes& event) {
  using Verdict = site::EarlyRetraction::Verdict;
  const wire::SignedHeader header = header_in(event_in(event));
  wire::RefreshMessage message;
  if (!message.ParseFromString(header.body()) || !message.has_complaint()) return;
  if (!shares_.may_check(peer)) return;
  const Verdict verdict =
      retraction_.judge(renewals_.own(), header.server(), message.complaint(), event);
  if (verdict == Verdict::kFalse) shares_.on_checked_in_vain(peer);
  if (verdict != Verdict::kUpheld) return;
  must_follow_ = true;
  show_complaints();
}

// A Byzantine server may have shown its complaint to this server alone.
void GlobalRenewalDriver::show_complaints() {
  for (const Bytes& event : retraction_.events()) {
    box_.send(box_.others(), wire::KIND_RENEWAL_EVENT, event_in(event));
    shares_.start_timer();
  }
}

void GlobalRenewalDriver::on_result(const site::SigningResult& result) {
  if (!concerns_share(result)) return;
  held_results_.push_back(result);
  must_follow_ = true;
}

void GlobalRenewalDriver::on_timer(std::uint64_t number) {
  if (number == kSiteTimer) return on_site_timer();
  if (number == kFirstDurableTimer + syncing_epoch_) durable_epoch_ = syncing_epoch_;
}

void GlobalRenewalDriver::on_share_timer() {
  shares_.on_timer(renewals_.own());
  show_complaints();
}

// --- the end of a step

const std::optional<verify::CheckedUpdate>& GlobalRenewalDriver::finish_step() {
  if (!is_enabled()) return step_;
  must_follow_ = renewals_.take_change() || must_follow_;
  // A server that has replaced its share can no longer help to order the batch that made it do so.
  // It must therefore be able to prove that batch, even after a crash.
  const crypto::ShareEpoch epoch = renewals_.own().key()->epoch();
  if (std::exchange(syncing_epoch_, epoch) != epoch) {
    box_.output().sync = true;
    box_.output().when_durable.push_back(
        step::timer_id(step::TimerClass::kGlobalRenewal, kFirstDurableTimer + epoch));
  }
  if (is_durable() && std::exchange(must_follow_, false)) follow();
  follow_timer();
  if (step_ && renewals_.settled(key_of(*step_))) step_.reset();
  if (!step_ && (!queued_.empty() || should_vote())) make_step();
  return step_;
}

void GlobalRenewalDriver::follow() {
  const site::KeyRenewal& renewal = renewals_.own();
  if (auto keys = shares_.follow(renewal, renewals_.rules())) ordered_keys_ = std::move(keys);
  for (const site::SigningResult& result : std::exchange(held_results_, {})) {
    if (auto keys = shares_.on_result(renewal, result)) ordered_keys_ = std::move(keys);
    retraction_.on_result(result);
  }
  retraction_.follow(renewal, shares_.share(), box_.output().jobs);
  if (shares_.share()->epoch() <= renewal.key()->epoch()) noted_keys_ = nullptr;
  choose_keys();
}

void GlobalRenewalDriver::choose_keys() {
  site::SigningKeysPtr keys = retraction_.keys() ? retraction_.keys() : ordered_keys_;
  if (noted_keys_) keys = noted_keys_;
  if (std::exchange(chosen_keys_, keys) != keys) signer_.set_keys(std::move(keys));
}

// The interval goes on when the site merely adopts the epoch of its servers' notes.
void GlobalRenewalDriver::follow_timer() {
  if (std::exchange(generation_, renewals_.generation()) == renewals_.generation()) return;
  has_expired_ = false;
  const site::KeyRenewal& renewal = renewals_.own();
  const std::uint64_t attempts = renewal.completed() + renewal.abandoned();
  if (std::exchange(attempts_, attempts) != attempts || !is_idle() || renewal.paused()) {
    *epoch_.since_renewal =
        renewal.has_yielded() ? epoch_.cluster.crypto.refresh_interval : Duration(0);
  }
  const bool is_needed = !is_idle() || epoch_.cluster.crypto.refresh_interval > Duration(0);
  const Duration wait = is_idle() ? kIntervalTick : epoch_.cluster.timeouts.link;
  box_.output().timers.push_back({step::timer_id(step::TimerClass::kGlobalRenewal, kSiteTimer),
                                  is_needed ? std::optional(wait) : std::nullopt});
}

void GlobalRenewalDriver::on_site_timer() {
  const Duration interval = epoch_.cluster.crypto.refresh_interval;
  if (is_idle()) *epoch_.since_renewal += kIntervalTick;
  has_expired_ = !is_idle() || (interval > Duration(0) && *epoch_.since_renewal >= interval);
  if (has_expired_ || interval == Duration(0)) return;
  box_.set_timer(step::timer_id(step::TimerClass::kGlobalRenewal, kSiteTimer), kIntervalTick);
}

// A server whose share is ahead of the order waits for the site to adopt that epoch.
bool GlobalRenewalDriver::should_vote() const {
  return has_expired_ && !renewals_.own_steps().has_voted() && !noted_keys_ &&
         (!is_idle() || renewals_.may_begin());
}

// The ShareKeeper repeats a message if a step from before a restart takes this one's place.
void GlobalRenewalDriver::make_step() {
  const Bytes& key = epoch_.keys->sites[epoch_.self.site].servers[epoch_.self.server];
  const std::uint64_t timestamp = renewals_.own_steps().steps() + 1;
  if (!renewals_.due({key, wire::kRenewalSession, timestamp})) return;  // The epoch has ended.
  wire::RenewalStep step;
  while (!queued_.empty() && step.messages_size() < verify::kMaxMessagesInRenewalStep) {
    const Bytes encoded = std::move(queued_.extract(queued_.begin()).mapped());
    if (!slot_of(encoded)) continue;
    const wire::LmEvent event = event_in(encoded);
    if (event.has_refresh_order()) step.set_order(event.refresh_order());
    if (event.has_refresh()) step.add_messages(header_in(event).body());
  }
  if (should_vote()) step.set_expired(renewals_.generation());
  if (step.ByteSizeLong() == 0) return;
  step.set_epoch_id(epoch_.keys->epoch_id);
  wire::SignedUpdate out;
  out.set_update(
      wire::renewal_update(key, timestamp, step.SerializeAsString()).SerializeAsString());
  // The previous release must be able to check it if this server goes back.
  out.set_signature(identity_->sign(wire::whole_update_statement(epoch_.domain, out.update())));
  step_ = verify::CheckedUpdate{.client = key,
                                .session = wire::kRenewalSession,
                                .timestamp = timestamp,
                                .encoded = out.SerializeAsString(),
                                .renews = true};
}

}  // namespace steward::ordering
