#include "site/key_refresh.h"

#include <algorithm>

#include "common/check.h"
#include "common/probe.h"
#include "wire/schema.h"

namespace steward::site {
namespace {

constexpr std::uint32_t kMaxWaits = 10;  // phase timers without an end: the refresh is abandoned
// Of the kept epochs, at most so many are set aside for retractions.
constexpr std::uint64_t kMaxReservedEpochs = 8;

}  // namespace

KeyRefresh::KeyRefresh(crypto::SitePublicKeyPtr dealt, Quorums site, wire::Domain domain,
                       SiteId self, Rules rules)
    : site_(site),
      domain_(std::move(domain)),
      self_(self),
      renewable_(dynamic_cast<const crypto::RenewableSiteKey*>(dealt.get())),
      rules_(rules),
      key_(std::move(dealt)),
      recovery_(site) {
  if (possible()) recovery_.begin_epoch(key_, context(key_->epoch()));
}

void KeyRefresh::set_key(crypto::SitePublicKeyPtr key) {
  key_ = std::move(key);
  renewable_ = dynamic_cast<const crypto::RenewableSiteKey*>(key_.get());
  STEWARD_CHECK(renewable_ != nullptr);
  recovery_.begin_epoch(key_, context(key_->epoch()));
}

Bytes KeyRefresh::context(std::uint64_t share_epoch) const {
  return wire::renewal_context(domain_, self_, share_epoch);
}

bool KeyRefresh::is_done(ServerIndex server) const {
  const auto it = done_.find(server);
  return it != done_.end() && it->second == next_digest_;
}

bool KeyRefresh::judged(crypto::ShareEpoch epoch, ServerIndex dealer, ServerIndex holder) const {
  return complained_.contains({epoch, dealer, holder});
}

// --- events

Refusal KeyRefresh::refuse_order(std::uint64_t share_epoch) const {
  if (!possible()) return &counters::kNotRenewable;
  if (share_epoch > key_->epoch() || renewed_since(share_epoch)) {
    return &counters::kRenewalOtherEpoch;
  }
  return phase_ == Phase::kIdle ? nullptr : &counters::kRenewalRunning;
}

Refusal KeyRefresh::on_order(std::uint64_t share_epoch) {
  const Refusal refusal = refuse_order(share_epoch);
  if (refusal != nullptr) return refusal;
  lagging_.waive_before(oldest_safe_epoch());
  return on_interval();
}

// A server with a share of this epoch can still catch up after one more renewal. That leaves room
// for one retraction for each faulty dealer, and for a server that crashed after it was done and
// before it stored its share.
crypto::ShareEpoch KeyRefresh::oldest_safe_epoch() const {
  const std::uint64_t reserved = std::min<std::uint64_t>(site_.faults, kMaxReservedEpochs) + 1;
  return std::max(next_epoch() + reserved, kKeptEpochs) - kKeptEpochs;
}

bool KeyRefresh::paused() const {
  return phase_ == Phase::kIdle && lagging_.waits_before(oldest_safe_epoch());
}

// Deals that were taken back make an epoch, too, and no share new.
bool KeyRefresh::renewed_since(crypto::ShareEpoch epoch) const {
  if (epoch == key_->epoch()) return false;
  if (!rules_.has(Feature::kCheckedComplaints) || !transcripts_.contains(epoch + 1)) return true;
  return renewed_epoch() > epoch;
}

crypto::ShareEpoch KeyRefresh::renewed_epoch() const {
  crypto::ShareEpoch last = 0;
  for (const auto& [epoch, steps] : transcripts_) {
    for (const Step& step : steps) {
      if (!step.deal.retracted) last = epoch;
    }
  }
  return last;
}

crypto::ShareEpoch KeyRefresh::renewed_epoch(ServerIndex server) const {
  return spares_.empty() ? renewed_epoch() : spare_of(server).since;
}

Refusal KeyRefresh::on_interval() {
  if (!possible() || phase_ != Phase::kIdle) return &counters::kRenewalRunning;
  if (paused()) {
    timer_change_ = true;
    return &counters::kRenewalPaused;
  }
  begin(rules_.has(Feature::kFreshDealKeys) ? Phase::kOffering : Phase::kDealing);
  return nullptr;
}

Refusal KeyRefresh::refuse(ServerIndex from, const wire::RefreshMessage& message) const {
  if (!possible() || from >= site_.peers) return &counters::kRenewalImpossible;
  if (message.has_deal()) return refuse_deal(from, message.deal());
  if (message.has_complaint()) return refuse_complaint(from, message.complaint());
  if (message.has_done()) return refuse_done(from, message.done());
  if (message.has_offer()) return refuse_offer(from, message.offer());
  if (message.has_note()) return refuse_note(from, message.note());
  return message.has_recovery() ? refuse_recovery(from, message.recovery())
                                : &counters::kEmptyRenewal;
}

Refusal KeyRefresh::on_message(ServerIndex from, const wire::RefreshMessage& message) {
  if (Refusal refusal = refuse(from, message)) return refusal;
  if (message.has_complaint()) return on_complaint(from, message.complaint());
  if (message.has_deal()) {
    on_deal(from, message.deal());
  } else if (message.has_done()) {
    on_done(from, message.done());
  } else if (message.has_offer()) {
    on_offer(from, message.offer());
  } else if (message.has_note()) {
    return rules_.has(Feature::kShareEpochRecovery) ? on_note(from, message.note())
                                                    : &counters::kEmptyRenewal;
  } else {
    if (!rules_.has(Feature::kShareRecovery)) return &counters::kEmptyRenewal;
    on_recovery(from, message.recovery());
  }
  return nullptr;
}

Refusal KeyRefresh::refuse_recovery(ServerIndex from, const Bytes& encoded) const {
  const auto message = wire::read<wire::RecoveryMessage>(encoded, "recovery message");
  if (!message) return &counters::kBadShareRecovery;
  // A request replaces a spare key, to which deals are being encrypted now.
  if (message->has_request() && phase_ == Phase::kDealing) return &counters::kRequestWhileDealing;
  return recovery_.refuse(from, *message);
}

void KeyRefresh::on_recovery(ServerIndex from, const Bytes& encoded) {
  wire::RecoveryMessage message;
  STEWARD_CHECK(message.ParseFromString(encoded));
  if (!message.has_request()) return recovery_.on_help(from, message);
  std::vector<Bytes> spares(site_.peers);
  for (ServerIndex server = 0; server < site_.peers; ++server)
    spares[server] = spare_of(server).key;
  recovery_.on_request(message, std::move(spares));
  lagging_.on_request(from, key_->epoch());
}

// A correct server has a note only of an epoch that was ordered. So it comes too late, unless the
// site has lost that order.
Refusal KeyRefresh::refuse_note(ServerIndex from, const Bytes& note) const {
  wire::RefreshPage page;
  if (!page.ParseFromString(note)) return &counters::kBadNote;
  return has_noted(from, page.confirmed_epoch()) ? &counters::kLateNote : nullptr;
}

Refusal KeyRefresh::on_note(ServerIndex from, const Bytes& note) {
  wire::RefreshPage page;
  STEWARD_CHECK(page.ParseFromString(note));
  const std::uint32_t count = rules_.has(Feature::kShareRecovery) ? notes_by(from) + 1 : 0;
  const Note latest = notes_[from] = {page.confirmed_epoch(), crypto::sha256(note).str(), count};
  std::uint32_t alike = 0;
  for (const auto& [server, one] : notes_) alike += one.digest == latest.digest ? 1U : 0U;
  if (alike < key_->threshold()) return nullptr;
  crypto::SitePublicKeyPtr key = renewable_->decode_epoch(page.key());
  if (!key || key->epoch() != page.confirmed_epoch()) return &counters::kBadNote;
  set_key(std::move(key));
  (void)load_offers(page);  // a correct server has made it
  notes_.clear();
  lagging_.clear();
  transcripts_.clear();
  complained_.clear();
  to_retract_.clear();
  rest();
  return nullptr;
}

Refusal KeyRefresh::refuse_offer(ServerIndex from, const Bytes& offer) const {
  wire::RefreshOffer in;
  if (!in.ParseFromString(offer)) return &counters::kBadOffer;
  if (phase_ != Phase::kOffering || in.round() != round()) return &counters::kLateOffer;
  if (has_offered(from)) return &counters::kSecondOffer;
  const bool sound = renewable_->is_recipient(in.key()) && renewable_->is_recipient(in.spare());
  return sound ? nullptr : &counters::kBadOffer;
}

void KeyRefresh::on_offer(ServerIndex from, const Bytes& offer) {
  wire::RefreshOffer in;
  STEWARD_CHECK(in.ParseFromString(offer));
  offers_[from] = {in.key(), in.spare()};
  if (offers_.size() == site_.peers) begin(Phase::kDealing);
}

Refusal KeyRefresh::refuse_deal(ServerIndex from, const wire::RefreshDeal& in) const {
  if (phase_ != Phase::kDealing || in.share_epoch() != next_epoch()) return &counters::kLateDeal;
  if (deals_.contains(from) || is_retracted(next_epoch(), from)) return &counters::kSecondDeal;
  crypto::Deal deal = blank_deal(from);
  deal.deal = in.deal();
  return renewable_->well_formed(deal) ? nullptr : &counters::kBadDeal;
}

void KeyRefresh::on_deal(ServerIndex from, const wire::RefreshDeal& in) {
  crypto::Deal deal = blank_deal(from);
  deal.deal = in.deal();
  deals_.emplace(from, std::move(deal));
  if (deals_.size() == site_.peers) begin(Phase::kChecking);
}

Refusal KeyRefresh::on_complaint(ServerIndex from, const wire::RefreshComplaint& in) {
  const crypto::ShareEpoch epoch = in.share_epoch();
  const crypto::Deal* deal = find(epoch, in.dealer());
  const bool upheld = renewable_->proves_wrong(*deal, from, in.complaint());
  complained_[{epoch, in.dealer(), from}] = upheld;
  if (!upheld) return &counters::kFalseComplaint;
  if (epoch == next_epoch()) {
    deals_.erase(in.dealer());
    if (phase_ == Phase::kChecking) update_next_key();
    return nullptr;
  }
  to_retract_.emplace(epoch, in.dealer());
  if (phase_ == Phase::kIdle) retract_cheats();
  return nullptr;
}

Refusal KeyRefresh::refuse_complaint(ServerIndex from, const wire::RefreshComplaint& in) const {
  const crypto::Deal* deal = find(in.share_epoch(), in.dealer());
  if (deal == nullptr) return &counters::kComplaintWithoutDeal;
  if (rules_.has(Feature::kCheckedComplaints)) {
    if (in.deal_digest() != crypto::sha256(deal->deal).view()) {
      return &counters::kComplaintOtherDeal;
    }
    if (in.share_epoch() <= confirmed_) return &counters::kLateComplaint;
    const bool late = in.share_epoch() != next_epoch();
    if (late && from == in.dealer()) return &counters::kLateSelfComplaint;
  }
  return judged(in.share_epoch(), in.dealer(), from) ? &counters::kRepeatedComplaint : nullptr;
}

Refusal KeyRefresh::refuse_done(ServerIndex from, const wire::RefreshDone& in) const {
  if (awaits_confirmation(from, in)) return nullptr;
  if (phase_ != Phase::kChecking || in.share_epoch() != next_epoch()) return &counters::kLateDone;
  return in.key_digest() == next_digest_ ? nullptr : &counters::kDoneWithOtherKey;
}

bool KeyRefresh::awaits_confirmation(ServerIndex from, const wire::RefreshDone& done) const {
  return lagging_.contains(from) && done.share_epoch() == key_->epoch() &&
         done.key_digest() == recovery_.confirmation_basis(from);
}

void KeyRefresh::on_done(ServerIndex from, const wire::RefreshDone& in) {
  if (awaits_confirmation(from, in)) {
    lagging_.on_confirmed(from);
    return recovery_.on_confirmed(from);
  }
  done_[from] = in.key_digest();
  if (done_with_next() == site_.peers) change_epoch();
}

std::size_t KeyRefresh::done_with_next() const {
  return static_cast<std::size_t>(std::count_if(
      done_.begin(), done_.end(), [&](const auto& one) { return one.second == next_digest_; }));
}

void KeyRefresh::change_epoch() {
  std::vector<Step> steps;
  for (const auto& [dealer, deal] : deals_) steps.push_back({next_epoch(), deal});
  if (!offers_.empty() && done_with_next() == site_.peers) confirmed_ = next_epoch();
  activate(std::move(steps), next_key_);
  probe<"key shares renewed">();
  ++completed_;
  rest();
}

Refusal KeyRefresh::on_phase_timer() {
  if (phase_ == Phase::kIdle) return &counters::kIdlePhaseTimeout;
  timer_change_ = true;
  if (phase_ == Phase::kOffering && offers_.size() >= site_.peers - site_.faults) {
    begin(Phase::kDealing);
    return nullptr;
  }
  std::set<ServerIndex> dealt;
  for (const auto& [dealer, deal] : deals_) dealt.insert(dealer);
  for (const auto& [epoch, dealer] : cheats()) {
    if (epoch == next_epoch()) dealt.insert(dealer);
  }
  if (phase_ == Phase::kDealing && dealt.size() >= site_.peers - site_.faults) {
    begin(Phase::kChecking);
    return nullptr;
  }
  if (phase_ == Phase::kChecking && done_with_next() >= site_.quorum()) {
    change_epoch();
    return nullptr;
  }
  if (++waits_ < kMaxWaits) return nullptr;
  ++abandoned_;
  rest();
  return &counters::kRenewalAbandoned;
}

// --- phases

void KeyRefresh::begin(Phase phase) {
  phase_ = phase;
  waits_ = 0;
  timer_change_ = true;
  if (phase == Phase::kDealing) {
    deals_.clear();
    done_.clear();
    // What was judged in an attempt that came to nothing says nothing of the new deals.
    std::erase_if(complained_,
                  [&](const auto& one) { return std::get<0>(one.first) == next_epoch(); });
  }
  if (phase == Phase::kChecking) update_next_key();
}

void KeyRefresh::update_next_key() {
  if (deals_.size() < site_.one_correct()) {  // more liars than assumed
    ++abandoned_;
    return rest();
  }
  std::vector<crypto::Deal> deals;
  for (const auto& [dealer, deal] : deals_) deals.push_back(deal);
  next_key_ = renewable_->renewed(next_epoch(), deals);
  next_digest_ = crypto::sha256(next_key_->encoded()).str();
}

void KeyRefresh::activate(std::vector<Step> steps, crypto::SitePublicKeyPtr key) {
  for (const auto& [asker, request] : recovery_.requests()) spares_[asker] = spare_of(asker);
  for (const auto& [server, offer] : offers_) spares_[server] = {offer.spare, next_epoch()};
  for (ServerIndex server = 0; server < site_.peers && rules_.has(Feature::kShareRecovery);
       ++server) {
    if (is_done(server)) {
      lagging_.on_confirmed(server);
    } else {
      lagging_.on_left_behind(server, key_->epoch());
    }
  }
  set_key(std::move(key));
  transcripts_[key_->epoch()] = std::move(steps);
  while (transcripts_.size() > kKeptEpochs) transcripts_.erase(transcripts_.begin());
  const crypto::ShareEpoch first = transcripts_.begin()->first;
  std::erase_if(complained_, [&](const auto& one) { return std::get<0>(one.first) < first; });
}

void KeyRefresh::rest() {
  phase_ = Phase::kIdle;
  timer_change_ = true;
  waits_ = 0;
  offers_.clear();
  deals_.clear();
  done_.clear();
  next_key_ = nullptr;
  next_digest_.clear();
  retract_cheats();
}

// Otherwise each of a faulty dealer's deals could cost an epoch, and push out the deals that its
// victim needs.
void KeyRefresh::extend_retractions() {
  std::set<ServerIndex> dealers;
  for (const auto& [epoch, dealer] : to_retract_) dealers.insert(dealer);
  for (auto it = transcripts_.upper_bound(confirmed_); it != transcripts_.end(); ++it) {
    for (const ServerIndex dealer : dealers) to_retract_.emplace(it->first, dealer);
  }
}

void KeyRefresh::retract_cheats() {
  if (rules_.has(Feature::kShareRecovery)) extend_retractions();
  std::vector<Step> steps;
  std::vector<crypto::Deal> deals;
  for (const auto& [epoch, dealer] : to_retract_) {
    const crypto::Deal* deal = find(epoch, dealer);
    if (deal == nullptr || is_retracted(epoch, dealer)) continue;
    deals.push_back(*deal);
    deals.back().retracted = true;
    steps.push_back({epoch, deals.back()});
  }
  to_retract_.clear();
  if (deals.empty()) return;
  probe<"wrong deal retracted">();
  activate(std::move(steps), renewable_->renewed(next_epoch(), deals));
}

// --- what the servers need to follow

Bytes KeyRefresh::note() const {
  if (key_->epoch() == 0) return {};
  wire::RefreshPage page;
  page.set_key(key_->encoded());
  collect_offers(page);
  page.clear_offers();
  page.set_confirmed_epoch(key_->epoch());  // deals that are forgotten cannot be taken back
  return page.SerializeAsString();
}

bool KeyRefresh::has_noted(ServerIndex server, crypto::ShareEpoch epoch) const {
  const auto it = notes_.find(server);
  return epoch <= key_->epoch() || (it != notes_.end() && epoch <= it->second.epoch);
}

std::uint32_t KeyRefresh::notes_by(ServerIndex server) const {
  const auto it = notes_.find(server);
  return it == notes_.end() ? 0 : it->second.count;
}

// The key of a request enters `spares_` only with the next epoch, so that the note does not change.
KeyRefresh::Spare KeyRefresh::spare_of(ServerIndex server) const {
  const auto it = spares_.find(server);
  Spare spare = it == spares_.end() ? Spare() : it->second;
  const auto request = recovery_.requests().find(server);
  if (request != recovery_.requests().end()) spare.key = request->second.recovery.key;
  return spare;
}

crypto::Deal KeyRefresh::blank_deal(ServerIndex dealer) const {
  crypto::Deal deal{dealer, context(next_epoch()), {}};
  if (offers_.empty()) return deal;  // the round began before rules 2
  for (ServerIndex holder = 0; holder < site_.peers; ++holder) {
    deal.recipients.push_back(has_offered(holder) ? offers_.at(holder).key : spare_of(holder).key);
  }
  return deal;
}

// All subshares of an epoch would lead back to the share before it. The holder does without that of
// its own deal, which is never taken back if it is correct.
crypto::Needed KeyRefresh::needed_by(ServerIndex holder) const {
  crypto::Needed needed{round(), spare_of(holder).key, {}, {}, request_round()};
  for (auto it = transcripts_.upper_bound(confirmed_); it != transcripts_.end(); ++it) {
    for (const Step& step : it->second) {
      if (!step.deal.retracted && step.deal.dealer != holder) needed.deals.push_back(step.deal);
    }
  }
  return needed;
}

const crypto::Deal* KeyRefresh::find(crypto::ShareEpoch epoch, ServerIndex dealer) const {
  if (epoch == next_epoch()) {
    const auto it = deals_.find(dealer);
    return it == deals_.end() ? nullptr : &it->second;
  }
  const auto transcript = transcripts_.find(epoch);
  if (transcript == transcripts_.end()) return nullptr;
  for (const Step& step : transcript->second) {
    if (step.deal.dealer == dealer && !step.deal.retracted) return &step.deal;
  }
  return nullptr;
}

// Shown to be wrong while its refresh was under way, or taken back later.
bool KeyRefresh::is_retracted(crypto::ShareEpoch epoch, ServerIndex dealer) const {
  if (epoch == next_epoch()) {
    return std::any_of(complained_.begin(), complained_.end(), [&](const auto& one) {
      return one.second && std::get<0>(one.first) == epoch && std::get<1>(one.first) == dealer;
    });
  }
  for (const auto& [led_to, steps] : transcripts_) {
    for (const Step& step : steps) {
      if (step.deal.retracted && step.epoch == epoch && step.deal.dealer == dealer) return true;
    }
  }
  return false;
}

std::optional<std::vector<KeyRefresh::Step>> KeyRefresh::steps(crypto::ShareEpoch from,
                                                               bool to_next) const {
  std::vector<Step> all;
  for (crypto::ShareEpoch epoch = from + 1; epoch <= key_->epoch(); ++epoch) {
    const auto it = transcripts_.find(epoch);
    if (it == transcripts_.end()) return std::nullopt;
    for (const Step& step : it->second) {
      const auto added = std::find_if(all.begin(), all.end(), [&](const Step& other) {
        return step.deal.retracted && !other.deal.retracted && other.epoch == step.epoch &&
               other.deal.dealer == step.deal.dealer;
      });
      if (added != all.end()) {
        all.erase(added);
      } else {
        all.push_back(step);
      }
    }
  }
  if (to_next) {
    for (const auto& [dealer, deal] : deals_) all.push_back({next_epoch(), deal});
  }
  return all;
}

std::vector<std::pair<crypto::ShareEpoch, ServerIndex>> KeyRefresh::cheats() const {
  std::vector<std::pair<crypto::ShareEpoch, ServerIndex>> out;
  for (const auto& [complaint, upheld] : complained_) {
    const std::pair one{std::get<0>(complaint), std::get<1>(complaint)};
    if (upheld && (out.empty() || out.back() != one)) out.push_back(one);
  }
  return out;
}

void KeyRefresh::check_invariants() const {
  STEWARD_CHECK(phase_ != Phase::kIdle || (offers_.empty() && deals_.empty() && done_.empty()));
  STEWARD_CHECK((phase_ == Phase::kChecking) == (next_key_ != nullptr));
  STEWARD_CHECK(transcripts_.size() <= kKeptEpochs);
}

}  // namespace steward::site
