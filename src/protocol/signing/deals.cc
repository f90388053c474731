#include "protocol/signing/deals.h"

#include "common/check.h"
#include "crypto/sha256.h"
#include "protocol/signing/counters.h"

namespace steward::site {

Refusal Deals::refuse_offer(ServerIndex from, const wire::RefreshOffer& in) const {
  if (has_offered(from)) return &counters::kSecondOffer;
  const crypto::RenewableSiteKey& key = *epochs_.renewable();
  const bool sound = key.is_recipient(in.key()) && key.is_recipient(in.spare());
  return sound ? nullptr : &counters::kBadOffer;
}

void Deals::add_offer(ServerIndex from, const Bytes& encoded) {
  wire::RefreshOffer in;
  STEWARD_CHECK(in.ParseFromString(encoded));
  offers_[from] = {in.key(), in.spare()};
}

void Deals::begin_dealing() {
  deals_.clear();
  done_.clear();
  // The complaints of an abandoned attempt say nothing about the new deals.
  std::erase_if(complaints_,
                [&](const auto& one) { return std::get<0>(one.first) == epochs_.next_epoch(); });
}

crypto::Deal Deals::deal_of(ServerIndex dealer, const Bytes& content) const {
  crypto::Deal deal{dealer, epochs_.context(epochs_.next_epoch()), content};
  if (offers_.empty()) return deal;  // The attempt began before cluster version 2.
  for (ServerIndex holder = 0; holder < site_.peers; ++holder) {
    deal.recipients.push_back(has_offered(holder) ? offers_.at(holder).key
                                                  : epochs_.spare_of(holder).key);
  }
  return deal;
}

Refusal Deals::refuse_deal(ServerIndex from, const wire::RefreshDeal& in) const {
  if (in.share_epoch() != epochs_.next_epoch()) return &counters::kLateDeal;
  if (has_dealt(from) || excluded().contains(from)) return &counters::kSecondDeal;
  return epochs_.renewable()->well_formed(deal_of(from, in.deal())) ? nullptr : &counters::kBadDeal;
}

std::size_t Deals::dealer_count() const {
  std::set<ServerIndex> dealers = excluded();
  for (const auto& [dealer, deal] : deals_) dealers.insert(dealer);
  return dealers.size();
}

std::set<ServerIndex> Deals::excluded() const {
  std::set<ServerIndex> dealers;
  for (const auto& [epoch, dealer] : faulty_dealers()) {
    if (epoch == epochs_.next_epoch()) dealers.insert(dealer);
  }
  return dealers;
}

const crypto::Deal* Deals::find(crypto::ShareEpoch epoch, ServerIndex dealer) const {
  if (epoch != epochs_.next_epoch()) return epochs_.find(epoch, dealer);
  const auto it = deals_.find(dealer);
  return it == deals_.end() ? nullptr : &it->second;
}

// A complaint names its deal, because a dealer deals again after an abandoned attempt. A late
// complaint about the sender's own deal is refused, because it would only use up epochs.
Refusal Deals::refuse_complaint(ServerIndex from, const wire::RefreshComplaint& in,
                                Rules rules) const {
  const crypto::Deal* deal = find(in.share_epoch(), in.dealer());
  if (deal == nullptr) return &counters::kComplaintWithoutDeal;
  if (rules.has(Feature::kCheckedComplaints)) {
    if (in.deal_digest() != crypto::sha256(deal->deal).view()) {
      return &counters::kComplaintOtherDeal;
    }
    if (!epochs_.can_retract(in.share_epoch())) return &counters::kLateComplaint;
    const bool late = in.share_epoch() != epochs_.next_epoch();
    if (late && from == in.dealer()) return &counters::kLateSelfComplaint;
  }
  return judged(in.share_epoch(), in.dealer(), from) ? &counters::kRepeatedComplaint : nullptr;
}

bool Deals::judge(ServerIndex from, const wire::RefreshComplaint& in) {
  const crypto::Deal* deal = find(in.share_epoch(), in.dealer());
  STEWARD_CHECK(deal != nullptr);
  const bool upheld = epochs_.renewable()->proves_wrong(*deal, from, in.complaint());
  complaints_[{in.share_epoch(), in.dealer(), from}] = upheld;
  if (upheld && in.share_epoch() == epochs_.next_epoch()) deals_.erase(in.dealer());
  return upheld;
}

std::vector<std::pair<crypto::ShareEpoch, ServerIndex>> Deals::faulty_dealers() const {
  std::vector<std::pair<crypto::ShareEpoch, ServerIndex>> out;
  for (const auto& [complaint, upheld] : complaints_) {
    const std::pair one{std::get<0>(complaint), std::get<1>(complaint)};
    if (upheld && (out.empty() || out.back() != one)) out.push_back(one);
  }
  return out;
}

void Deals::forget_complaints_before(crypto::ShareEpoch epoch) {
  std::erase_if(complaints_, [&](const auto& one) { return std::get<0>(one.first) < epoch; });
}

void Deals::compute_next_key() {
  std::vector<crypto::Deal> deals;
  deals.reserve(deals_.size());
  for (const auto& [dealer, deal] : deals_) deals.push_back(deal);
  next_key_ = epochs_.renewable()->renewed(epochs_.next_epoch(), deals);
  next_digest_ = crypto::sha256(next_key_->encoded()).str();
}

std::set<ServerIndex> Deals::done() const {
  std::set<ServerIndex> servers;
  for (const auto& [server, digest] : done_) {
    if (digest == next_digest_) servers.insert(server);
  }
  return servers;
}

std::optional<std::vector<ShareEpochs::Step>> Deals::steps_since(crypto::ShareEpoch from) const {
  auto steps = epochs_.steps_since(from);
  if (!steps) return std::nullopt;
  for (const auto& [dealer, deal] : deals_) steps->push_back({epochs_.next_epoch(), deal});
  return steps;
}

ShareEpochs::Change Deals::outcome() const {
  std::vector<ShareEpochs::Step> steps;
  steps.reserve(deals_.size());
  for (const auto& [dealer, deal] : deals_) steps.push_back({epochs_.next_epoch(), deal});
  return {std::move(steps), next_key_, offers_, done()};
}

void Deals::end_attempt() {
  offers_.clear();
  deals_.clear();
  done_.clear();
  next_key_ = nullptr;
  next_digest_.clear();
}

void Deals::collect(wire::RefreshPage& page) const {
  for (const auto& [server, offer] : offers_) {
    wire::OfferEntry* entry = page.add_offers();
    entry->set_server(server);
    entry->set_key(offer.key);
    entry->set_spare(offer.spare);
  }
  for (const auto& [dealer, deal] : deals_) {
    *page.add_deals() = to_deal_entry(epochs_.next_epoch(), deal);
  }
  for (const auto& [server, digest] : done_) {
    wire::RefreshDoneEntry* entry = page.add_done();
    entry->set_server(server);
    entry->set_key_digest(digest);
  }
  for (const auto& [complaint, upheld] : complaints_) {
    wire::Complained* entry = page.add_complained();
    entry->set_share_epoch(std::get<0>(complaint));
    entry->set_dealer(std::get<1>(complaint));
    entry->set_holder(std::get<2>(complaint));
    entry->set_upheld(upheld);
  }
}

bool Deals::load(const wire::RefreshPage& page) {
  end_attempt();
  for (const wire::DealEntry& entry : page.deals()) {
    const auto step = epochs_.to_step(entry);
    if (!step || step->epoch != epochs_.next_epoch() || step->deal.retracted) return false;
    deals_[entry.dealer()] = step->deal;
  }
  for (const auto& entry : page.done()) done_[entry.server()] = entry.key_digest();
  complaints_.clear();
  for (const wire::Complained& entry : page.complained()) {
    complaints_[{entry.share_epoch(), entry.dealer(), entry.holder()}] = entry.upheld();
  }
  return load_offers(page);
}

bool Deals::load_offers(const wire::RefreshPage& page) {
  const crypto::RenewableSiteKey& key = *epochs_.renewable();
  for (const wire::OfferEntry& entry : page.offers()) {
    if (!key.is_recipient(entry.key()) || !key.is_recipient(entry.spare())) return false;
    offers_[entry.server()] = {entry.key(), entry.spare()};
  }
  return true;
}

}  // namespace steward::site
