// How servers lie where sites run Steward: as representatives, in reports on what they know, and
// with what their site has signed.

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "sim/attacks/attacks.h"
#include "sim/checks/steward_words.h"

namespace steward::sim {
namespace {

namespace proto = wire::hierarchy;

void put(const proto::ServerMessage& body, step::Outgoing& message) {
  message.body = body.SerializeAsString();
}

// What only a representative says.
bool represents(const proto::ServerMessage& body) {
  return body.has_pre_prepare() || body.has_new_local_view() || body.has_request_local_state() ||
         body.has_aru_request() || body.has_request_global_state() || body.has_global_states() ||
         body.has_sign_together();
}

class SilentRepresentative final : public Strategy {
 public:
  std::string name() const override { return "silent representative"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const auto body = hierarchy_in(parcel.message);
    const bool word =
        parcel.message.kind == wire::KIND_SITE_WORD && parcel.to.site != scene.self.site;
    const bool speaks = parcel.to == scene.self || !((body && represents(*body)) || word);
    if (speaks) out.push_back(std::move(parcel));
  }
};

// Just slow enough to stay in office, or not.
class SlowRepresentative final : public Strategy {
 public:
  explicit SlowRepresentative(Duration delay) : delay_(delay) {}
  std::string name() const override { return "slow representative"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const auto body = hierarchy_in(parcel.message);
    const bool late = (body && represents(*body)) || parcel.message.kind == wire::KIND_SITE_WORD;
    if (late && parcel.to != scene.self) parcel.delay += delay_;
    out.push_back(std::move(parcel));
  }

 private:
  const Duration delay_;
};

// Servers of odd index are shown another batch than the rest, and colluders vote as each expects.
class TwoFacedRepresentative final : public Strategy {
 public:
  std::string name() const override { return "two-faced representative"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    auto body = hierarchy_in(parcel.message);
    const std::vector<wire::BatchPtr> round = aggregated_round_in(parcel.message);
    if (!round.empty() && parcel.to != scene.self) {
      return propose_rounds(scene, body->pre_prepare(), round, parcel, out);
    }
    if (body && parcel.to != scene.self && parcel.to.server % 2 == 1) {
      if (body->has_pre_prepare()) {
        propose(scene.self.site, *body->mutable_pre_prepare(), parcel.message);
      } else if (body->has_prepare()) {
        proto::Prepare& vote = *body->mutable_prepare();
        const auto shown = shown_.find({scene.self.site, view_pair(vote), vote.sequence()});
        if (shown != shown_.end()) vote.set_digest(shown->second);
      }
      put(*body, parcel.message);
    }
    out.push_back(std::move(parcel));
  }

 private:
  static constexpr std::size_t kPlaces = 1024;

  void propose(SiteId site, proto::PrePrepare& said, step::Outgoing& message) {
    wire::BatchPtr other = message.attachment ? other_batch(*message.attachment) : nullptr;
    if (!other) return;
    said.set_digest(other->digest.str());
    shown_[{site, view_pair(said), said.sequence()}] = other->digest.str();
    message.attachment = std::move(other);
    if (shown_.size() > kPlaces) shown_.erase(shown_.begin());
  }

  // The other round differs only in its last batch. Some servers then also get the true round, its
  // last number alone, or all of its batches one number later.
  void propose_rounds(const Scene& scene, const proto::PrePrepare& said,
                      const std::vector<wire::BatchPtr>& round, const Parcel& parcel,
                      std::vector<Parcel>& out) {
    const auto show = [&](const std::vector<wire::BatchPtr>& batches, Sequence first) {
      put_round(batches, first, out.emplace_back(parcel).message);
    };
    std::vector<wire::BatchPtr> shown = round;
    const wire::BatchPtr other = other_batch(*round.back());
    if (other && parcel.to.server % 2 == 1) shown.back() = other;
    show(shown, said.sequence());
    if (shown != round) {
      shown_[{scene.self.site, view_pair(said), said.sequence()}] =
          hierarchy_in(out.back().message)->pre_prepare().digest();
      if (shown_.size() > kPlaces) shown_.erase(shown_.begin());
    }
    const std::uint64_t choice = scene.random.below(4);
    if (choice == 0) show(round, said.sequence());
    if (choice == 1) show({round.back()}, said.sequence() + said.following());
    if (choice == 2) show(round, said.sequence() + 1);
  }

  std::map<std::tuple<SiteId, View, Sequence>, Bytes> shown_;
};

// Its reports leave out what it knows, all of it or the highest; some claim to be further on.
class ForgetEvidence final : public Strategy {
 public:
  std::string name() const override { return "forget evidence"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    auto body = hierarchy_in(parcel.message);
    if (body && parcel.to != scene.self) {
      if (body->has_local_state()) alter(scene, *body->mutable_local_state());
      if (body->has_global_state()) alter(scene, *body->mutable_global_state());
      put(*body, parcel.message);
    }
    out.push_back(std::move(parcel));
  }

 private:
  template <class State>
  static void alter(const Scene& scene, State& state) {
    const std::uint64_t choice = scene.random.below(4);
    if (choice <= 1) state.clear_evidence();
    if (choice == 2 && state.evidence_size() > 0) state.mutable_evidence()->RemoveLast();
    if (choice == 3) state.set_aru(state.aru() + 1 + scene.random.below(4));
  }
};

// As representative shows each server another quorum of the reports that it has.
class OtherQuorums final : public Strategy {
 public:
  std::string name() const override { return "other quorums"; }

  Frame receive(const Scene& /*scene*/, ServerId /*from*/, Frame frame) override {
    wire::Envelope envelope;
    proto::ServerMessage body;
    const bool report = envelope.ParseFromString(*frame) &&
                        envelope.kind() == wire::KIND_HIERARCHY &&
                        body.ParseFromString(envelope.body()) &&
                        (body.has_local_state() || body.has_global_state());
    if (!report) return frame;
    const bool local = body.has_local_state();
    const View view = local ? view_pair(body.local_state()) : view_pair(body.global_state());
    wire::SignedHeader header;
    header.set_site(envelope.site());
    header.set_server(envelope.server());
    header.set_body(envelope.body());
    header.set_signature(envelope.signature());
    reports_[{envelope.site(), local, view}][envelope.server()].push_back(
        header.SerializeAsString());
    if (reports_.size() > kViews) reports_.erase(reports_.begin());
    return frame;
  }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    auto body = hierarchy_in(parcel.message);
    if (body && parcel.to != scene.self) {
      if (body->has_new_local_view()) show(scene, true, *body->mutable_new_local_view());
      if (body->has_global_states()) show(scene, false, *body->mutable_global_states());
      put(*body, parcel.message);
    }
    out.push_back(std::move(parcel));
  }

 private:
  static constexpr std::size_t kViews = 64;

  template <class Shown>
  void show(const Scene& scene, bool local, Shown& shown) const {
    const auto known = reports_.find({scene.self.site, local, view_pair(shown)});
    const auto quorum = static_cast<std::size_t>(shown.states_size());
    if (known == reports_.end() || known->second.size() < quorum) return;
    std::vector<Bytes> one_of_each;
    for (const auto& [server, all] : known->second) {
      one_of_each.push_back(all[scene.random.below(all.size())]);
    }
    while (one_of_each.size() > quorum) {
      const auto left_out = static_cast<std::ptrdiff_t>(scene.random.below(one_of_each.size()));
      one_of_each.erase(one_of_each.begin() + left_out);
    }
    shown.clear_states();
    for (const Bytes& report : one_of_each) shown.add_states(report);
  }

  std::map<std::tuple<SiteId, bool, View>, std::map<ServerIndex, std::vector<Bytes>>> reports_;
};

// What its site has signed reaches some sites only: for each word others.
class TwoFacedSite final : public Strategy {
 public:
  std::string name() const override { return "keep words from some sites"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const auto word = site_word_in(parcel.message);
    if (word && word->site == scene.self.site && parcel.to.site != scene.self.site) {
      const crypto::Digest digest = crypto::sha256(parcel.message.body);
      const auto bits = static_cast<unsigned char>(digest.bytes[0]);
      if ((bits >> (parcel.to.site % 8) & 1U) != 0) return;
    }
    out.push_back(std::move(parcel));
  }
};

// As representative wants what its site says signed together with what nobody else would sign.
class ImpossibleGroups final : public Strategy {
 public:
  std::string name() const override { return "impossible groups"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    auto body = hierarchy_in(parcel.message);
    if (body && !body->sign_together().leaves().empty() &&
        !body->sign_together().sequences().empty() && parcel.to != scene.self) {
      proto::SignTogether& group = *body->mutable_sign_together();
      group.add_sequences(group.sequences(0));
      group.add_leaves(crypto::sha256(group.leaves(0)).str());
      put(*body, parcel.message);
    }
    out.push_back(std::move(parcel));
  }
};

}  // namespace

StrategyPtr silent_representative() { return std::make_unique<SilentRepresentative>(); }
StrategyPtr slow_representative(Duration delay) {
  return std::make_unique<SlowRepresentative>(delay);
}
StrategyPtr two_faced_representative() { return std::make_unique<TwoFacedRepresentative>(); }
StrategyPtr forget_evidence() { return std::make_unique<ForgetEvidence>(); }
StrategyPtr other_quorums() { return std::make_unique<OtherQuorums>(); }
StrategyPtr impossible_groups() { return std::make_unique<ImpossibleGroups>(); }
StrategyPtr two_faced_site() { return std::make_unique<TwoFacedSite>(); }

std::vector<StrategyPtr> draw_steward_strategies(const ClusterConfig& config,
                                                 const crypto::KeyDirectory& keys, Random& random) {
  const auto draw = [&]() -> StrategyPtr {
    switch (random.below(15)) {
      case 0:
        return mute();
      case 1:
        return silent_representative();
      case 2:
        return slow_representative(random.between(Duration(0), config.timeouts.view_change));
      case 3:
      case 4:
        return two_faced_representative();
      case 5:
      case 6:
        return forget_evidence();
      case 7:
        return other_quorums();
      case 8:
        return two_faced_site();
      case 9:
        return censor_client(keys.clients[random.below(keys.clients.size())]);
      case 10:
        return poison_shares();
      case 11:
        return accuse_falsely();
      case 12:
        return withhold_state();
      case 13:
        return impossible_groups();
      default:
        return mutate(static_cast<std::uint32_t>(1 + random.below(20)));
    }
  };
  std::vector<StrategyPtr> strategies;
  for (std::uint64_t left = 1 + random.below(3); left > 0; --left) strategies.push_back(draw());
  if (random.below(2) == 0) strategies.push_back(lie_to_clients());
  if (random.below(4) == 0) strategies.push_back(lie_in_transfer());
  Random apart = random;  // so that this shifts nobody's numbers
  if (apart.below(4) == 0) {
    strategies.push_back(anything_as_anything(static_cast<std::uint32_t>(1 + apart.below(16))));
  }
  draw_effect_strategies(config, apart.fork(), strategies);
  if (apart.below(3) == 0) {
    strategies.push_back(censor_client(keys.clients[apart.below(keys.clients.size())]));
  }
  // Few runs have both aggregated rounds and a Byzantine representative in the leader site.
  if (config.ordering.optimised && config.ordering.max_proposal_items > 0 && apart.below(3) > 0) {
    strategies.push_back(two_faced_representative());
  }
  if (config.crypto.refresh_interval > Duration(0) && apart.below(4) != 0) {
    strategies.push_back(lie_in_renewal());
  }
  return strategies;
}

}  // namespace steward::sim
