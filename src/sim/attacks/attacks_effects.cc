// How servers try to cause more bytes than are their due, and to make needed events go missing.

#include <map>
#include <utility>

#include "sim/attacks/attacks.h"
#include "sim/checks/effects.h"
#include "sim/checks/steward_words.h"
#include "sim/exemptions.h"
#include "wire/limits.h"

namespace steward::sim {
namespace {

class PadMessages final : public Strategy {
 public:
  explicit PadMessages(std::uint32_t one_in) : one_in_(one_in) {}
  std::string name() const override { return "pad messages"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const bool is_near = exemptions::may_flood(scene.self, parcel.to) && parcel.to != scene.self;
    if (is_near && scene.random.below(one_in_) == 0) {
      pad_somewhere(out.emplace_back(parcel).message.body, scene.random);
    }
    out.push_back(std::move(parcel));
  }

 private:
  const std::uint32_t one_in_;
};

class SwellProposals final : public Strategy {
 public:
  explicit SwellProposals(Swelling how) : how_(how) {}
  std::string name() const override {
    return how_ == Swelling::kRepeatsItem ? "repeat in proposals" : "pad proposals";
  }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    step::Outgoing& message = parcel.message;
    if (auto body = agreement_in(message); body && parcel.to != scene.self) {
      if (body->has_pre_prepare()) propose(scene, *body->mutable_pre_prepare(), message);
      if (body->has_commit()) follow(*body->mutable_commit());
      put_agreement(*body, message);
    }
    if (auto round = aggregated_round_in(message); !round.empty()) {
      if (parcel.to != scene.self && !round.back()->items.empty()) {
        round.back() = swollen(scene, *round.back(), round.back()->digest.str());
        put_round(round, hierarchy_in(message)->pre_prepare().sequence(), message);
      }
    } else if (auto body = hierarchy_in(message);
               body && body->has_pre_prepare() && parcel.to != scene.self) {
      propose(scene, *body->mutable_pre_prepare(), message);
      message.body = body->SerializeAsString();
    }
    out.push_back(std::move(parcel));
  }

 private:
  static constexpr std::size_t kRemembered = 64;
  static constexpr std::size_t kCopies = 64;

  template <class Proposal>
  void propose(const Scene& scene, Proposal& proposal, step::Outgoing& message) {
    if (!message.attachment || message.attachment->items.empty()) return;
    message.attachment = swollen(scene, *message.attachment, proposal.digest());
    follow(proposal);
  }

  wire::BatchPtr swollen(const Scene& scene, const wire::Batch& batch, const Bytes& digest) {
    if (shown_.size() > kRemembered) shown_.clear();
    wire::BatchPtr& shown = shown_[digest];
    if (!shown) shown = swell(batch, scene.random);
    return shown;
  }

  template <class Vote>
  void follow(Vote& vote) const {
    const auto shown = shown_.find(vote.digest());
    if (shown != shown_.end()) vote.set_digest(shown->second->digest.str());
  }

  wire::BatchPtr swell(const wire::Batch& batch, Random& random) const {
    std::vector<Bytes> items = batch.items;
    if (how_ == Swelling::kPadsItem) pad_somewhere(items[random.below(items.size())], random);
    if (how_ == Swelling::kRepeatsItem) {
      const bool is_small = items.back().size() < kLeastPaddingBytes;
      items.insert(items.end(), is_small ? kCopies : 1, batch.items.back());
    }
    wire::BatchPtr swollen = wire::make_batch(std::move(items));
    if (how_ != Swelling::kPadsBatch) return swollen;
    const auto padded = wire::decode_batch(swollen->encoded + padding(kLeastPaddingBytes));
    return padded ? *padded : swollen;
  }

  const Swelling how_;
  std::map<Bytes, wire::BatchPtr> shown_;  // by the digest of what its own protocol proposed
};

class FloodRenewals final : public Strategy {
 public:
  std::string name() const override { return "flood with renewal messages"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const ServerId to = parcel.to;
    out.push_back(std::move(parcel));
    if (to.site != scene.self.site || to == scene.self || scene.now < next_[to]) return;
    next_[to] = scene.now + kPause;
    wire::RefreshMessage junk;
    junk.mutable_deal()->set_share_epoch(1 + scene.random.below(4));
    junk.mutable_deal()->set_deal(padding(limits::kMaxDealBytes - 64));
    step::Outgoing message;
    message.kind = wire::KIND_REFRESH;
    message.sign = true;
    message.body = junk.SerializeAsString();
    out.push_back({to, std::move(message)});
  }

 private:
  static constexpr Duration kPause = 100ms;

  std::map<ServerId, Duration> next_;
};

class CensorInTurn final : public Strategy {
 public:
  CensorInTurn(EventKind first, Duration turn) : first_(first), turn_(turn) {}
  std::string name() const override { return "censor events in turn"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const bool is_own = parcel.to == scene.self;
    if (is_own && censors(scene, parcel.message.kind, parcel.message.body)) return;
    out.push_back(std::move(parcel));
  }

  Frame receive(const Scene& scene, ServerId /*from*/, Frame frame) override {
    wire::Envelope envelope;
    const bool hit =
        envelope.ParseFromString(*frame) && censors(scene, envelope.kind(), envelope.body());
    return hit ? nullptr : frame;
  }

  Frame receive_from_client(const Scene& scene, const Bytes& /*client*/, Frame frame) override {
    return kind_at(scene.now) == EventKind::kUpdates ? nullptr : frame;
  }

 private:
  EventKind kind_at(Duration now) const {
    constexpr int kKinds = static_cast<int>(EventKind::kComplaints) + 1;
    return static_cast<EventKind>((static_cast<int>(first_) + now / turn_) % kKinds);
  }

  bool censors(const Scene& scene, wire::Kind kind, const Bytes& body) const {
    switch (kind_at(scene.now)) {
      case EventKind::kUpdates:
        return kind == wire::KIND_FORWARD;
      case EventKind::kSiteData:
        return kind == wire::KIND_SITE_DATA;
      case EventKind::kTimeouts:
        return kind == wire::KIND_TIMER_EXPIRED;
      case EventKind::kRenewals:
        return kind == wire::KIND_REFRESH || kind == wire::KIND_RENEWAL_EVENT;
      case EventKind::kComplaints:
        break;
    }
    wire::RefreshMessage message;
    return kind == wire::KIND_RENEWAL_EVENT ||
           (kind == wire::KIND_REFRESH && message.ParseFromString(body) && message.has_complaint());
  }

  const EventKind first_;
  const Duration turn_;
};

}  // namespace

StrategyPtr pad_messages(std::uint32_t one_in) { return std::make_unique<PadMessages>(one_in); }
StrategyPtr swell_proposals(Swelling how) { return std::make_unique<SwellProposals>(how); }
StrategyPtr flood_renewals() { return std::make_unique<FloodRenewals>(); }
StrategyPtr censor_in_turn(EventKind first, Duration turn) {
  return std::make_unique<CensorInTurn>(first, turn);
}

void draw_effect_strategies(const ClusterConfig& config, Random random,
                            std::vector<StrategyPtr>& strategies) {
  constexpr Duration kForEver = std::chrono::hours(24);
  if (random.below(6) == 0)
    strategies.push_back(swell_proposals(static_cast<Swelling>(random.below(3))));
  if (random.below(6) == 0) {
    strategies.push_back(pad_messages(static_cast<std::uint32_t>(16 + random.below(64))));
  }
  if (config.wide == WideProtocol::kSteward) return;
  if (random.below(8) == 0) strategies.push_back(flood_renewals());
  if (config.crypto.refresh_interval > Duration(0) && random.below(2) == 0) {
    strategies.push_back(censor_in_turn(EventKind::kComplaints, kForEver));
  } else if (random.below(6) == 0) {
    const auto first = static_cast<EventKind>(random.below(4));
    strategies.push_back(
        censor_in_turn(first, random.below(2) == 0 ? kForEver : random.between(500ms, 5s)));
  }
}

}  // namespace steward::sim
