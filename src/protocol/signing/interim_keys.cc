#include "protocol/signing/interim_keys.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/probe.h"

namespace steward::site {
namespace {

// ThresholdSign tells its jobs apart by epoch, so interim keys need one that no other keys have.
// Within one ordered epoch, the set of convicted dealers only grows.
crypto::ShareEpoch interim_epoch(crypto::ShareEpoch ordered, std::size_t dealers) {
  return (crypto::ShareEpoch{1} << 62) + (ordered << 8) + dealers;
}

// Returns the deals that are part of the current shares, and that the site can still retract.
std::vector<ShareEpochs::Step> standing_deals(const ShareEpochs& epochs) {
  const crypto::ShareEpoch now = epochs.key()->epoch();
  for (auto from = now - std::min(now, ShareEpochs::kKeptEpochs); from < now; ++from) {
    auto steps = epochs.can_retract(from + 1) ? epochs.steps_since(from) : std::nullopt;
    if (!steps) continue;
    std::erase_if(*steps, [](const ShareEpochs::Step& step) { return step.deal.retracted; });
    return std::move(*steps);
  }
  return {};
}

bool has_deal(const std::vector<ShareEpochs::Step>& steps, crypto::ShareEpoch epoch,
              ServerIndex dealer) {
  return std::ranges::any_of(steps, [&](const ShareEpochs::Step& step) {
    return step.epoch == epoch && step.deal.dealer == dealer;
  });
}

// Returns the retractions of those deals that have led to epochs up to `last`.
std::vector<crypto::Deal> retractions_of(const std::vector<ShareEpochs::Step>& steps,
                                         crypto::ShareEpoch last) {
  std::vector<crypto::Deal> deals;
  for (const ShareEpochs::Step& step : steps) {
    if (step.epoch <= last) deals.emplace_back(step.deal).retracted = true;
  }
  return deals;
}

}  // namespace

SigningKeysPtr keys_of_note(const KeyRenewal& renewal, ServerIndex self,
                            const crypto::SiteKeyShare& share) {
  if (!renewal.possible() || share.epoch() <= renewal.key()->epoch()) return nullptr;
  const crypto::RenewableSiteKey& ordered = *renewal.epochs().renewable();
  wire::RefreshPage note;
  if (!note.ParseFromString(ordered.note_of(share))) return nullptr;
  auto key =
      std::dynamic_pointer_cast<const crypto::RenewableSiteKey>(ordered.decode_epoch(note.key()));
  if (!key || key->epoch() != share.epoch()) return nullptr;
  crypto::SiteKeySharePtr checked = key->decode_share(self, share.encoded().view());
  if (!checked) return nullptr;
  probe<"server signs with the keys of its note">();
  return std::make_shared<const SigningKeys>(SigningKeys{std::move(key), std::move(checked)});
}

EarlyRetraction::Verdict EarlyRetraction::judge(const KeyRenewal& renewal, ServerIndex holder,
                                                const wire::RefreshComplaint& complaint,
                                                const Bytes& event) {
  const ServerIndex dealer = complaint.dealer();
  const crypto::ShareEpoch epoch = complaint.share_epoch();
  const Rules rules = Rules::first_with(Feature::kRenewalInGlobalOrder);
  const Refusal refusal = renewal.deals().refuse_complaint(holder, complaint, rules);
  if (refusal != nullptr || proofs_.contains(dealer) ||
      !has_deal(standing_deals(renewal.epochs()), epoch, dealer)) {
    return Verdict::kNeedless;
  }
  const crypto::Deal& deal = *renewal.epochs().find(epoch, dealer);
  if (!renewal.epochs().renewable()->proves_wrong(deal, holder, complaint.complaint())) {
    return Verdict::kFalse;
  }
  proofs_[dealer] = {epoch, event};
  return Verdict::kUpheld;
}

// An ordered complaint counts too, because its retraction waits for the end of the current attempt.
std::set<ServerIndex> EarlyRetraction::convicted(const KeyRenewal& renewal, const Steps& standing) {
  std::erase_if(proofs_, [&](const auto& proof) {
    return !has_deal(standing, proof.second.epoch, proof.first);
  });
  std::set<ServerIndex> dealers;
  for (const auto& [dealer, proof] : proofs_) dealers.insert(dealer);
  for (const auto& [epoch, dealer] : renewal.deals().faulty_dealers()) {
    if (has_deal(standing, epoch, dealer)) dealers.insert(dealer);
  }
  return dealers;
}

void EarlyRetraction::follow(const KeyRenewal& renewal, const crypto::SiteKeySharePtr& share,
                             std::vector<SigningJob>& jobs) {
  Steps wrong = standing_deals(renewal.epochs());
  const std::set<ServerIndex> dealers = convicted(renewal, wrong);
  if (dealers.empty()) {
    keys_ = nullptr;
    return;
  }
  std::erase_if(wrong, [&](const auto& step) { return !dealers.contains(step.deal.dealer); });
  const crypto::ShareEpoch ordered = renewal.key()->epoch();
  const crypto::ShareEpoch epoch = interim_epoch(ordered, dealers.size());
  if (!keys_ || keys_->epoch() != epoch) {
    auto key = renewal.epochs().renewable()->renewed(epoch, retractions_of(wrong, ordered));
    keys_ = std::make_shared<const SigningKeys>(SigningKeys{std::move(key), nullptr});
    tried_.reset();
  }
  if (keys_->share || std::exchange(tried_, share->epoch()) == share->epoch()) return;
  const auto missed = renewal.epochs().steps_since(share->epoch());
  if (!missed) return;
  RenewJob job{keys_->key, share, retractions_of(wrong, share->epoch())};
  for (const ShareEpochs::Step& step : *missed) {
    if (!has_deal(wrong, step.epoch, step.deal.dealer)) job.deals.push_back(step.deal);
  }
  jobs.emplace_back(std::move(job));
}

void EarlyRetraction::on_result(const SigningResult& result) {
  const auto* renewed = std::get_if<Renewed>(&result);
  if (renewed == nullptr || !keys_ || renewed->next != keys_->key || !renewed->share) return;
  probe<"deal subtracted before its retraction is ordered">();
  keys_ = std::make_shared<const SigningKeys>(SigningKeys{renewed->next, renewed->share});
}

std::vector<Bytes> EarlyRetraction::events() const {
  std::vector<Bytes> all;
  all.reserve(proofs_.size());
  for (const auto& [dealer, proof] : proofs_) all.push_back(proof.event);
  return all;
}

}  // namespace steward::site
