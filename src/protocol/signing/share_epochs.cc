#include "protocol/signing/share_epochs.h"

#include <algorithm>

#include "common/check.h"
#include "common/probe.h"

namespace steward::site {

ShareEpochs::ShareEpochs(crypto::SitePublicKeyPtr dealt, Quorums site, wire::Domain domain,
                         SiteId self)
    : site_(site),
      domain_(std::move(domain)),
      self_(self),
      key_(std::move(dealt)),
      renewable_(dynamic_cast<const crypto::RenewableSiteKey*>(key_.get())),
      recovery_(site) {
  if (renewable_ != nullptr) recovery_.begin_epoch(key_, context(key_->epoch()));
}

void ShareEpochs::set_key(crypto::SitePublicKeyPtr key) {
  key_ = std::move(key);
  renewable_ = dynamic_cast<const crypto::RenewableSiteKey*>(key_.get());
  STEWARD_CHECK(renewable_ != nullptr);
  recovery_.begin_epoch(key_, context(key_->epoch()));
}

Bytes ShareEpochs::context(crypto::ShareEpoch epoch) const {
  return wire::renewal_context(domain_, self_, epoch);
}

// The key of a request enters `spares_` only with the next epoch, so that the note does not change.
ShareEpochs::Spare ShareEpochs::spare_of(ServerIndex server) const {
  const auto it = spares_.find(server);
  Spare spare = it == spares_.end() ? Spare() : it->second;
  const auto request = recovery_.requests().find(server);
  if (request != recovery_.requests().end()) spare.key = request->second.recovery.key;
  return spare;
}

crypto::ShareEpoch ShareEpochs::renewed_epoch() const {
  crypto::ShareEpoch last = 0;
  for (const auto& [epoch, steps] : transcripts_) {
    for (const Step& step : steps) {
      if (!step.deal.retracted) last = epoch;
    }
  }
  return last;
}

crypto::ShareEpoch ShareEpochs::renewed_epoch(ServerIndex server) const {
  return spares_.empty() ? renewed_epoch() : spare_of(server).since;
}

// A retraction creates an epoch too, but renews no share.
bool ShareEpochs::renewed_since(crypto::ShareEpoch epoch, Rules rules) const {
  if (epoch == key_->epoch()) return false;
  if (!rules.has(Feature::kCheckedComplaints) || !transcripts_.contains(epoch + 1)) return true;
  return renewed_epoch() > epoch;
}

const crypto::Deal* ShareEpochs::find(crypto::ShareEpoch epoch, ServerIndex dealer) const {
  const auto transcript = transcripts_.find(epoch);
  if (transcript == transcripts_.end()) return nullptr;
  for (const Step& step : transcript->second) {
    if (step.deal.dealer == dealer && !step.deal.retracted) return &step.deal;
  }
  return nullptr;
}

std::optional<std::vector<ShareEpochs::Step>> ShareEpochs::steps_since(
    crypto::ShareEpoch from) const {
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
  return all;
}

void ShareEpochs::advance(Change change, Rules rules) {
  if (!change.offers.empty() && change.done.size() == site_.peers) confirmed_ = next_epoch();
  for (const auto& [asker, request] : recovery_.requests()) spares_[asker] = spare_of(asker);
  for (const auto& [server, offer] : change.offers) spares_[server] = {offer.spare, next_epoch()};
  for (ServerIndex server = 0; server < site_.peers && rules.has(Feature::kShareRecovery);
       ++server) {
    if (change.done.contains(server)) {
      lagging_.on_confirmed(server);
    } else {
      lagging_.on_left_behind(server, key_->epoch());
    }
  }
  set_key(std::move(change.key));
  transcripts_[key_->epoch()] = std::move(change.steps);
  while (transcripts_.size() > kKeptEpochs) transcripts_.erase(transcripts_.begin());
}

// All subshares of an epoch together would lead back to the share before it. The holder therefore
// drops the subshare of its own deal, which is never retracted if the holder is correct.
std::vector<crypto::Deal> ShareEpochs::retractable_deals(ServerIndex holder) const {
  std::vector<crypto::Deal> deals;
  for (auto it = transcripts_.upper_bound(confirmed_); it != transcripts_.end(); ++it) {
    for (const Step& step : it->second) {
      if (!step.deal.retracted && step.deal.dealer != holder) deals.push_back(step.deal);
    }
  }
  return deals;
}

bool ShareEpochs::is_retracted(crypto::ShareEpoch epoch, ServerIndex dealer) const {
  for (const auto& [led_to, steps] : transcripts_) {
    for (const Step& step : steps) {
      if (step.deal.retracted && step.epoch == epoch && step.deal.dealer == dealer) return true;
    }
  }
  return false;
}

// The site retracts all deals of a faulty dealer at once. Otherwise each could cost an epoch, and
// push out the deals that the victim needs.
void ShareEpochs::extend_retractions() {
  std::set<ServerIndex> dealers;
  for (const auto& [epoch, dealer] : to_retract_) dealers.insert(dealer);
  for (auto it = transcripts_.upper_bound(confirmed_); it != transcripts_.end(); ++it) {
    for (const ServerIndex dealer : dealers) to_retract_.emplace(it->first, dealer);
  }
}

bool ShareEpochs::retract(Rules rules) {
  if (rules.has(Feature::kShareRecovery)) extend_retractions();
  std::vector<Step> steps;
  std::vector<crypto::Deal> deals;
  for (const auto& [epoch, dealer] : to_retract_) {
    const crypto::Deal* deal = find(epoch, dealer);
    if (epoch == next_epoch() || deal == nullptr || is_retracted(epoch, dealer)) continue;
    deals.push_back(*deal);
    deals.back().retracted = true;
    steps.push_back({epoch, deals.back()});
  }
  to_retract_.clear();
  if (deals.empty()) return false;
  probe<"wrong deal retracted">();
  advance({std::move(steps), renewable_->renewed(next_epoch(), deals)}, rules);
  return true;
}

Bytes ShareEpochs::note() const {
  if (key_->epoch() == 0) return {};
  wire::RefreshPage page;
  page.set_key(key_->encoded());
  collect_spares(page);
  page.set_confirmed_epoch(key_->epoch());  // Forgotten deals cannot be retracted.
  return page.SerializeAsString();
}

void ShareEpochs::adopt(crypto::SitePublicKeyPtr key) {
  set_key(std::move(key));
  lagging_.clear();
  transcripts_.clear();
  to_retract_.clear();
}

bool ShareEpochs::awaits_confirmation(ServerIndex from, const wire::RefreshDone& done) const {
  return lagging_.contains(from) && done.share_epoch() == key_->epoch() &&
         done.key_digest() == recovery_.confirmation_basis(from);
}

void ShareEpochs::on_confirmed(ServerIndex server) {
  lagging_.on_confirmed(server);
  recovery_.on_confirmed(server);
}

void ShareEpochs::on_recovery(ServerIndex from, const Bytes& encoded) {
  wire::RecoveryMessage message;
  STEWARD_CHECK(message.ParseFromString(encoded));
  if (!message.has_request()) return recovery_.on_help(from, message);
  std::vector<Bytes> spares(site_.peers);
  for (ServerIndex i = 0; i < site_.peers; ++i) spares[i] = spare_of(i).key;
  recovery_.on_request(message, std::move(spares));
  lagging_.on_request(from, key_->epoch());
}

wire::DealEntry to_deal_entry(crypto::ShareEpoch epoch, const crypto::Deal& deal) {
  wire::DealEntry entry;
  entry.set_dealer(deal.dealer);
  entry.set_share_epoch(epoch);
  entry.set_deal(deal.deal);
  entry.set_retracted(deal.retracted);
  for (const Bytes& key : deal.recipients) entry.add_recipients(key);
  return entry;
}

std::optional<ShareEpochs::Step> ShareEpochs::to_step(const wire::DealEntry& entry) const {
  Step step{entry.share_epoch(),
            {entry.dealer(), context(entry.share_epoch()), entry.deal(), entry.retracted()}};
  step.deal.recipients.assign(entry.recipients().begin(), entry.recipients().end());
  if (!renewable_->well_formed(step.deal)) return std::nullopt;
  return step;
}

void ShareEpochs::collect(wire::RefreshPage& page, PageChanges& changes, PageKey first) const {
  page.set_key(key_->encoded());
  for (const auto& [epoch, dealer] : to_retract_) {
    wire::Complained* one = page.add_to_retract();
    one->set_share_epoch(epoch);
    one->set_dealer(dealer);
  }
  collect_spares(page);
  lagging_.collect(page);
  recovery_.collect(changes, first + static_cast<PageKey>(kKeptEpochs));
  if (transcripts_.size() < std::min(key_->epoch(), kKeptEpochs)) {  // `adopt` has dropped some.
    for (PageKey offset = 0; offset < kKeptEpochs; ++offset) changes[first + offset] = std::nullopt;
  }
  for (const auto& [epoch, steps] : transcripts_) {
    wire::TranscriptPage transcript;
    transcript.set_share_epoch(epoch);
    for (const Step& step : steps) *transcript.add_deals() = to_deal_entry(step.epoch, step.deal);
    changes[first + static_cast<PageKey>(epoch % kKeptEpochs)] = transcript.SerializeAsString();
  }
}

void ShareEpochs::collect_spares(wire::RefreshPage& page) const {
  for (const auto& [server, spare] : spares_) {
    wire::SpareEntry* entry = page.add_spares();
    entry->set_server(server);
    entry->set_key(spare.key);
    entry->set_share_epoch(spare.since);
  }
  page.set_confirmed_epoch(confirmed_);
}

bool ShareEpochs::load(const wire::RefreshPage& page, const std::map<PageKey, Bytes>& pages,
                       PageKey first) {
  crypto::SitePublicKeyPtr key = renewable_->decode_epoch(page.key());
  if (!key) return false;
  adopt(std::move(key));
  lagging_.load(page);
  for (const auto& one : page.to_retract()) mark_for_retraction(one.share_epoch(), one.dealer());
  return recovery_.load(pages, first + static_cast<PageKey>(kKeptEpochs)) && load_spares(page) &&
         load_transcripts(pages, first);
}

bool ShareEpochs::load_spares(const wire::RefreshPage& page) {
  spares_.clear();
  for (const wire::SpareEntry& entry : page.spares()) {
    if (!renewable_->is_recipient(entry.key())) return false;
    spares_[entry.server()] = {entry.key(), entry.share_epoch()};
  }
  confirmed_ = page.confirmed_epoch();
  return true;
}

bool ShareEpochs::load_transcripts(const std::map<PageKey, Bytes>& pages, PageKey first) {
  for (PageKey offset = 0; offset < kKeptEpochs; ++offset) {
    const auto at = pages.find(first + offset);
    if (at == pages.end()) continue;
    wire::TranscriptPage transcript;
    if (!transcript.ParseFromString(at->second)) return false;
    std::vector<Step>& steps = transcripts_[transcript.share_epoch()];
    for (const auto& entry : transcript.deals()) {
      const auto step = to_step(entry);
      if (!step) return false;
      steps.push_back(*step);
    }
  }
  return true;
}

void ShareEpochs::check_invariants() const { STEWARD_CHECK(transcripts_.size() <= kKeptEpochs); }

}  // namespace steward::site
