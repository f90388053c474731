#include "protocol/signing/share_keeper.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace steward::site {
namespace {

wire::RefreshMessage request_message(const KeyRenewal& refresh, ServerIndex asker,
                                     const Bytes& key) {
  wire::RecoveryMessage request;
  request.set_asker(asker);
  request.set_basis(refresh.epochs().recovery().request_basis());
  request.set_request(key);
  wire::RefreshMessage message;
  message.set_recovery(request.SerializeAsString());
  return message;
}

}  // namespace

void ShareKeeper::set_rules(Rules rules) {
  if (!std::exchange(rules_, rules).is(rules)) trimmed_ = 0;
}

void ShareKeeper::follow(const KeyRenewal& refresh, KeeperActions& actions) {
  std::erase_if(unsettled_, [&](const auto& message) { return settled(refresh, message); });
  const crypto::SitePublicKeyPtr& key = refresh.key();
  if (share_->epoch() < key->epoch()) {
    if (candidate_ && opening_->encoded() == key->encoded()) {
      keep(std::exchange(candidate_, nullptr), actions);
      checked_ = true;
      trim(refresh, actions);
    } else {
      open_deals(refresh, key, actions);
    }
  }
  if (share_->epoch() > key->epoch()) remind(refresh, actions);
  hand_out(refresh, actions);
  if (!refresh.possible()) return;
  if (!signs()) return recover(refresh, actions);
  trim(refresh, actions);
  repeat_request(refresh, actions);
  confirm(refresh, actions);
  recovery_tasks_.help(refresh.epochs().recovery(), *keys_, actions.jobs);
  take_part(refresh, actions);
}

void ShareKeeper::recover(const KeyRenewal& refresh, KeeperActions& actions) {
  const bool catches_up = share_->epoch() < refresh.key()->epoch() && deals_may_do_;
  if (!rules_.has(Feature::kShareRecovery) || catches_up) return;
  const Bytes& basis = refresh.epochs().recovery().request_basis();
  if (refresh.epochs().recovery().requests().contains(self_)) {
    recovery_tasks_.combine(refresh.epochs().recovery(), refresh.key(), share_, actions.jobs);
  } else if (std::exchange(requesting_, basis) != basis) {
    actions.jobs.push_back(OfferJob{refresh.key(), share_, refresh.request_round()});
  }
}

void ShareKeeper::on_request_made(const KeyRenewal& refresh, const OfferMade& made,
                                  KeeperActions& actions) {
  wire::RefreshMessage message = request_message(refresh, self_, made.offered.offer.key);
  if (signs() || settled(refresh, message)) return;
  const crypto::SiteKeySharePtr& with_secret = made.offered.share;
  keep(with_secret, actions);
  say(std::move(message), actions);
}

void ShareKeeper::on_recovered(const KeyRenewal& refresh, const Recovered& recovered,
                               KeeperActions& actions) {
  if (!recovered.share || signs() || recovered.key->encoded() != refresh.key()->encoded()) return;
  probe<"key share recovered">();
  keep(recovered.share, actions);
  checked_ = false;
  trimmed_ = 0;
  opening_ = nullptr;
  candidate_ = nullptr;
  follow(refresh, actions);
}

// A site that was restored, or that adopted this epoch from notes, has forgotten the request and
// would encrypt deals to the spare key that the request replaced.
void ShareKeeper::repeat_request(const KeyRenewal& refresh, KeeperActions& actions) {
  const Bytes& basis = refresh.epochs().recovery().request_basis();
  if (!rules_.has(Feature::kShareRecovery) || std::exchange(requesting_, basis) == basis) return;
  const auto& site_key = dynamic_cast<const crypto::RenewableSiteKey&>(*refresh.key());
  const Bytes key = site_key.offered_key(*share_, refresh.request_round());
  if (key.empty() || refresh.epochs().recovery().requests().contains(self_)) return;
  say(request_message(refresh, self_, key), actions);
}

void ShareKeeper::confirm(const KeyRenewal& refresh, KeeperActions& actions) {
  const auto is_confirmation = [&](const wire::RefreshMessage& message) {
    return refresh.epochs().awaits_confirmation(self_, message.done());
  };
  if (!refresh.epochs().lagging().contains(self_)) return;
  if (std::ranges::any_of(unsettled_, is_confirmation)) return;
  wire::RefreshMessage message;
  message.mutable_done()->set_share_epoch(refresh.key()->epoch());
  message.mutable_done()->set_key_digest(refresh.epochs().recovery().confirmation_basis(self_));
  say(std::move(message), actions);
}

void ShareKeeper::keep(crypto::SiteKeySharePtr share, KeeperActions& actions) {
  share_ = std::move(share);
  actions.new_share = share_->encoded();
}

void ShareKeeper::trim(const KeyRenewal& refresh, KeeperActions& actions) {
  if (std::exchange(trimmed_, refresh.round()) == refresh.round()) return;
  const auto& key = dynamic_cast<const crypto::RenewableSiteKey&>(*refresh.key());
  crypto::Needed needed = refresh.needed_by(self_);
  if (rules_.has(Feature::kShareEpochRecovery)) needed.note = refresh.epochs().note();
  crypto::SiteKeySharePtr less = key.trimmed(share_, needed);
  if (less != share_) keep(std::move(less), actions);
}

// It cannot tell whether all of the site has forgotten, or it is behind alone.
void ShareKeeper::remind(const KeyRenewal& refresh, KeeperActions& actions) {
  if (!rules_.has(Feature::kShareEpochRecovery) || !refresh.possible() ||
      std::exchange(reminded_, true))
    return;
  wire::RefreshMessage message;
  message.set_note(dynamic_cast<const crypto::RenewableSiteKey&>(*refresh.key()).note_of(*share_));
  if (!message.note().empty() && !settled(refresh, message)) say(std::move(message), actions);
}

void ShareKeeper::hand_out(const KeyRenewal& refresh, KeeperActions& actions) {
  const crypto::SitePublicKeyPtr& key = refresh.key();
  // The key of the epoch that a loaded share is of is known only now.
  if (share_->epoch() == key->epoch() && !checked_) {
    const auto* renewable = dynamic_cast<const crypto::RenewableSiteKey*>(key.get());
    checked_ = renewable == nullptr ||  // it was, when it was loaded
               renewable->decode_share(self_, share_->encoded().view()) != nullptr;
  }
  crypto::SiteKeySharePtr usable;
  if (share_->epoch() == key->epoch() && checked_) usable = share_;
  const bool same = keys_ && keys_->epoch() == key->epoch() && (keys_->share || !usable);
  if (same) return;
  keys_ = std::make_shared<const SigningKeys>(SigningKeys{key, std::move(usable)});
  actions.keys = keys_;
}

void ShareKeeper::take_part(const KeyRenewal& refresh, KeeperActions& actions) {
  const crypto::ShareEpoch next = refresh.key()->epoch() + 1;
  const std::uint64_t round = refresh.round();
  if (refresh.phase() == KeyRenewal::Phase::kOffering) {
    if (refresh.deals().has_offered(self_) || std::exchange(offering_, round) == round) return;
    actions.jobs.push_back(OfferJob{refresh.key(), share_, round});
  }
  if (refresh.phase() == KeyRenewal::Phase::kDealing) {
    if (refresh.deals().has_dealt(self_) || std::exchange(dealing_, round) == round) return;
    actions.jobs.push_back(DealJob{keys_, next, refresh.deals().blank_deal(self_)});
  }
  if (refresh.phase() == KeyRenewal::Phase::kChecking) {
    open_deals(refresh, refresh.deals().next_key(), actions);
  }
}

void ShareKeeper::open_deals(const KeyRenewal& refresh, const crypto::SitePublicKeyPtr& next,
                             KeeperActions& actions) {
  if (opening_ == next) return;
  auto steps = next == refresh.key() ? refresh.epochs().steps_since(share_->epoch())
                                     : refresh.deals().steps_since(share_->epoch());
  deals_may_do_ = steps.has_value();
  if (!steps) return;  // the site has forgotten some of the deals
  opening_ = next;
  opened_ = std::move(*steps);
  candidate_ = nullptr;
  RenewJob job{next, share_, {}};
  for (const ShareEpochs::Step& step : opened_) job.deals.push_back(step.deal);
  actions.jobs.push_back(std::move(job));
}

void ShareKeeper::on_result(const KeyRenewal& refresh, const SigningResult& result,
                            KeeperActions& actions) {
  if (const auto* made = std::get_if<OfferMade>(&result)) on_offer_made(refresh, *made, actions);
  if (const auto* made = std::get_if<Recovered>(&result)) on_recovered(refresh, *made, actions);
  if (const auto* helped = std::get_if<Helped>(&result)) {
    for (const Bytes& encoded : helped->messages) {
      wire::RefreshMessage message;
      message.set_recovery(encoded);
      if (!settled(refresh, message)) say(std::move(message), actions);
    }
  }
  if (const auto* made = std::get_if<DealMade>(&result)) {
    wire::RefreshMessage message;
    message.mutable_deal()->set_share_epoch(made->epoch);
    message.mutable_deal()->set_deal(made->deal);
    if (!settled(refresh, message)) say(std::move(message), actions);
  }
  if (const auto* complained = std::get_if<Complained>(&result)) {
    wire::RefreshMessage message;
    message.mutable_complaint()->set_share_epoch(complained->epoch);
    message.mutable_complaint()->set_dealer(complained->dealer);
    message.mutable_complaint()->set_complaint(complained->complaint);
    message.mutable_complaint()->set_deal_digest(complained->deal.str());
    if (!settled(refresh, message)) say(std::move(message), actions);
  }
  if (const auto* renewed = std::get_if<Renewed>(&result)) on_renewed(refresh, *renewed, actions);
}

void ShareKeeper::on_offer_made(const KeyRenewal& refresh, const OfferMade& made,
                                KeeperActions& actions) {
  if (made.round == refresh.request_round()) return on_request_made(refresh, made, actions);
  wire::RefreshOffer offer;
  offer.set_round(made.round);
  offer.set_key(made.offered.offer.key);
  offer.set_spare(made.offered.offer.spare);
  wire::RefreshMessage message;
  message.set_offer(offer.SerializeAsString());
  if (settled(refresh, message)) return;
  keep(made.offered.share, actions);
  say(std::move(message), actions);
}

void ShareKeeper::on_renewed(const KeyRenewal& refresh, const Renewed& renewed,
                             KeeperActions& actions) {
  if (renewed.next != opening_) return;  // the set of deals has changed since
  deals_may_do_ = renewed.share != nullptr;
  for (const std::size_t place : renewed.wrong) {
    const ShareEpochs::Step& step = opened_.at(place);
    // A share that was recovered contains the right subshare, and no complaint can supply that.
    if (step.deal.retracted) continue;
    // The retraction of this deal would void a recovered share, so the server waits for it.
    deals_may_do_ = deals_may_do_ || refresh.epochs().can_retract(step.epoch);
    if (refresh.deals().judged(step.epoch, step.deal.dealer, self_)) continue;
    actions.jobs.push_back(ComplainJob{renewed.next, share_, step.epoch, step.deal});
  }
  if (!deals_may_do_) return follow(refresh, actions);
  if (!renewed.share) return;
  candidate_ = renewed.share;
  if (renewed.next->epoch() == refresh.key()->epoch()) return follow(refresh, actions);
  wire::RefreshMessage message;
  message.mutable_done()->set_share_epoch(renewed.next->epoch());
  message.mutable_done()->set_key_digest(crypto::sha256(renewed.next->encoded()).str());
  if (!settled(refresh, message)) say(std::move(message), actions);
}

void ShareKeeper::say(wire::RefreshMessage message, KeeperActions& actions) {
  actions.messages.push_back(message);
  unsettled_.push_back(std::move(message));
}

void ShareKeeper::tick(const KeyRenewal& refresh, KeeperActions& actions) {
  std::erase_if(unsettled_, [&](const auto& message) { return settled(refresh, message); });
  actions.messages.insert(actions.messages.end(), unsettled_.begin(), unsettled_.end());
}

// Does the log show it, or has it become pointless?
bool ShareKeeper::settled(const KeyRenewal& refresh, const wire::RefreshMessage& message) const {
  using Phase = KeyRenewal::Phase;
  const crypto::ShareEpoch next = refresh.key()->epoch() + 1;
  if (message.has_note()) return refresh.notes().has_noted(self_, share_->epoch());
  if (message.has_recovery()) {
    wire::RecoveryMessage step;
    (void)step.ParseFromString(message.recovery());
    return !refresh.epochs().recovery().awaits(self_, step);
  }
  if (message.has_offer()) {
    wire::RefreshOffer offer;
    (void)offer.ParseFromString(message.offer());
    return refresh.phase() != Phase::kOffering || offer.round() != refresh.round() ||
           refresh.deals().has_offered(self_);
  }
  if (message.has_deal()) {
    return refresh.phase() != Phase::kDealing || message.deal().share_epoch() != next ||
           refresh.deals().has_dealt(self_);
  }
  if (message.has_done()) {
    if (refresh.epochs().awaits_confirmation(self_, message.done())) return false;
    return refresh.phase() != Phase::kChecking || refresh.deals().done().contains(self_) ||
           message.done().key_digest() != refresh.deals().next_digest();
  }
  const wire::RefreshComplaint& complaint = message.complaint();
  const bool idle = refresh.phase() == Phase::kIdle;
  return refresh.deals().judged(complaint.share_epoch(), complaint.dealer(), self_) ||
         !refresh.epochs().can_retract(complaint.share_epoch()) ||
         complaint.share_epoch() + ShareEpochs::kKeptEpochs < next ||
         (complaint.share_epoch() == next && idle);
}

}  // namespace steward::site
