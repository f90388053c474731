// The snapshot pages of KeyRefresh.
#include <algorithm>

#include "site/key_refresh.h"

namespace steward::site {
namespace {

wire::DealEntry to_entry(crypto::ShareEpoch epoch, const crypto::Deal& deal) {
  wire::DealEntry entry;
  entry.set_dealer(deal.dealer);
  entry.set_share_epoch(epoch);
  entry.set_deal(deal.deal);
  entry.set_retracted(deal.retracted);
  for (const Bytes& key : deal.recipients) entry.add_recipients(key);
  return entry;
}

}  // namespace

void KeyRefresh::collect(PageChanges& changes, PageKey base) const {
  if (!possible()) return;
  wire::RefreshPage page;
  page.set_phase(static_cast<std::uint32_t>(phase_));
  page.set_key(key_->encoded());
  for (const auto& [dealer, deal] : deals_) *page.add_deals() = to_entry(next_epoch(), deal);
  for (const auto& [server, digest] : done_) {
    wire::RefreshDoneEntry* done = page.add_done();
    done->set_server(server);
    done->set_key_digest(digest);
  }
  for (const auto& [complaint, upheld] : complained_) {
    wire::Complained* one = page.add_complained();
    one->set_share_epoch(std::get<0>(complaint));
    one->set_dealer(std::get<1>(complaint));
    one->set_holder(std::get<2>(complaint));
    one->set_upheld(upheld);
  }
  for (const auto& [epoch, dealer] : to_retract_) {
    wire::Complained* one = page.add_to_retract();
    one->set_share_epoch(epoch);
    one->set_dealer(dealer);
  }
  page.set_waits(waits_);
  page.set_completed(completed_);
  page.set_abandoned(abandoned_);
  collect_offers(page);
  for (const auto& [server, note] : notes_) {
    wire::NoteEntry* entry = page.add_notes();
    entry->set_server(server);
    entry->set_share_epoch(note.epoch);
    entry->set_digest(note.digest);
    entry->set_count(note.count);
  }
  lagging_.collect(page);
  recovery_.collect(changes, base + kPages);
  changes[base] = page.SerializeAsString();
  if (transcripts_.size() < std::min(key_->epoch(), kKeptEpochs)) {  // on_note has dropped some
    for (PageKey offset = 1; offset < kPages; ++offset) changes[base + offset] = std::nullopt;
  }
  for (const auto& [epoch, steps] : transcripts_) {
    wire::TranscriptPage transcript;
    transcript.set_share_epoch(epoch);
    for (const Step& step : steps) *transcript.add_deals() = to_entry(step.epoch, step.deal);
    changes[base + 1 + static_cast<PageKey>(epoch % kKeptEpochs)] = transcript.SerializeAsString();
  }
}

void KeyRefresh::collect_offers(wire::RefreshPage& page) const {
  for (const auto& [server, offer] : offers_) {
    wire::OfferEntry* entry = page.add_offers();
    entry->set_server(server);
    entry->set_key(offer.key);
    entry->set_spare(offer.spare);
  }
  for (const auto& [server, spare] : spares_) {
    wire::SpareEntry* entry = page.add_spares();
    entry->set_server(server);
    entry->set_key(spare.key);
    entry->set_share_epoch(spare.since);
  }
  page.set_confirmed_epoch(confirmed_);
}

bool KeyRefresh::load_offers(const wire::RefreshPage& page) {
  offers_.clear();
  for (const wire::OfferEntry& entry : page.offers()) {
    if (!renewable_->is_recipient(entry.key()) || !renewable_->is_recipient(entry.spare()))
      return false;
    offers_[entry.server()] = {entry.key(), entry.spare()};
  }
  spares_.clear();
  for (const wire::SpareEntry& entry : page.spares()) {
    if (!renewable_->is_recipient(entry.key())) return false;
    spares_[entry.server()] = {entry.key(), entry.share_epoch()};
  }
  confirmed_ = page.confirmed_epoch();
  return phase_ != Phase::kIdle || offers_.empty();
}

// nullopt for what no deal looks like: others rely on it.
std::optional<KeyRefresh::Step> KeyRefresh::to_step(const wire::DealEntry& entry) const {
  Step step{entry.share_epoch(),
            {entry.dealer(), context(entry.share_epoch()), entry.deal(), entry.retracted()}};
  step.deal.recipients.assign(entry.recipients().begin(), entry.recipients().end());
  if (!renewable_->well_formed(step.deal)) return std::nullopt;
  return step;
}

bool KeyRefresh::load(const std::map<PageKey, Bytes>& pages, PageKey base) {
  if (!possible()) return true;
  const auto found = pages.find(base);
  wire::RefreshPage page;
  if (found == pages.end() || !page.ParseFromString(found->second)) return false;
  if (page.phase() > static_cast<std::uint32_t>(Phase::kOffering)) return false;
  crypto::SitePublicKeyPtr key = renewable_->decode_epoch(page.key());
  if (!key) return false;
  set_key(std::move(key));
  lagging_.load(page);
  if (!recovery_.load(pages, base + kPages)) return false;
  phase_ = static_cast<Phase>(page.phase());
  if (phase_ == Phase::kIdle && page.deals_size() + page.done_size() > 0) return false;
  deals_.clear();
  for (const wire::DealEntry& entry : page.deals()) {
    const auto step = to_step(entry);
    if (!step || step->epoch != next_epoch() || step->deal.retracted) return false;
    deals_[entry.dealer()] = step->deal;
  }
  done_.clear();
  for (const auto& done : page.done()) done_[done.server()] = done.key_digest();
  complained_.clear();
  for (const wire::Complained& one : page.complained()) {
    complained_[{one.share_epoch(), one.dealer(), one.holder()}] = one.upheld();
  }
  to_retract_.clear();
  for (const wire::Complained& one : page.to_retract()) {
    to_retract_.emplace(one.share_epoch(), one.dealer());
  }
  notes_.clear();
  for (const wire::NoteEntry& one : page.notes()) {
    notes_[one.server()] = {one.share_epoch(), one.digest(), one.count()};
  }
  waits_ = page.waits();
  completed_ = page.completed();
  abandoned_ = page.abandoned();
  next_key_ = nullptr;
  next_digest_.clear();
  if (!load_offers(page) || !load_transcripts(pages, base + 1)) return false;
  if (phase_ == Phase::kChecking) update_next_key();
  timer_change_ = false;  // the machine's timers are in its own page
  return true;
}

bool KeyRefresh::load_transcripts(const std::map<PageKey, Bytes>& pages, PageKey first) {
  transcripts_.clear();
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

}  // namespace steward::site
