// How a site lies to other sites, when all its servers do.

#include "common/check.h"
#include "crypto/merkle.h"
#include "sim/attacks/attacks.h"

namespace steward::sim {
namespace {

// Changes what the site says to each other one, and signs it as the site would.
class LyingSite : public Strategy {
 public:
  explicit LyingSite(SiteSeal seal) : seal_(std::move(seal)) {}

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    wire::SiteData data;
    const bool speaks = parcel.message.kind == wire::KIND_SITE_DATA &&
                        parcel.to.site != scene.self.site &&
                        data.ParseFromString(parcel.message.body);
    if (speaks && alter_all(scene, parcel.to.site, data)) {
      sign(data);
      parcel.message.body = data.SerializeAsString();
    }
    out.push_back(std::move(parcel));
  }

 private:
  // True when it has changed what is said there.
  virtual bool alter(const Scene& scene, SiteId to, wire::Leaf& leaf) const = 0;

  bool alter_all(const Scene& scene, SiteId to, wire::SiteData& data) const {
    bool any = false;
    for (wire::Leaf& leaf : *data.mutable_leaves()) any = alter(scene, to, leaf) || any;
    return any;
  }

  // A tree of these leaves alone.
  void sign(wire::SiteData& data) const {
    std::vector<crypto::Digest> hashes;
    for (wire::Leaf& leaf : *data.mutable_leaves()) {
      leaf.set_index(static_cast<std::uint32_t>(hashes.size()));
      hashes.push_back(crypto::merkle_leaf(wire::leaf_statement(seal_.domain, data.site(), leaf)));
    }
    const auto count = static_cast<std::uint32_t>(hashes.size());
    const crypto::MerkleTree tree(std::move(hashes));
    for (wire::Leaf& leaf : *data.mutable_leaves()) {
      leaf.clear_path();
      for (const crypto::Digest& step : tree.path(leaf.index())) leaf.add_path(step.str());
    }
    data.set_leaf_count(count);
    data.set_root(tree.root().str());
    const Bytes statement =
        wire::site_statement(seal_.domain, data.site(), data.batch(), count, tree.root());
    std::vector<crypto::SignatureShare> parts;
    for (ServerIndex server = 0; server < seal_.key->threshold(); ++server) {
      parts.push_back({server, seal_.shares[server]->share(statement)});
    }
    auto signature = seal_.key->combine(statement, parts);
    STEWARD_CHECK(signature.ok());
    data.set_signature(*signature);
  }

  const SiteSeal seal_;
};

// The messages of the wide protocol.
class LyingInMessages : public LyingSite {
 public:
  using LyingSite::LyingSite;

 private:
  // The same for one of them.
  virtual bool alter_message(SiteId to, wire::AgreementMessage& body, Bytes& attachment) const = 0;
  bool alter(const Scene& /*scene*/, SiteId to, wire::Leaf& leaf) const final {
    wire::AgreementMessage body;
    const bool message = leaf.type() == wire::LEAF_MESSAGE && body.ParseFromString(leaf.body());
    if (!message || !alter_message(to, body, *leaf.mutable_attachment())) return false;
    leaf.set_body(body.SerializeAsString());
    return true;
  }
};

class SilentLeaderSite final : public LyingInMessages {
 public:
  using LyingInMessages::LyingInMessages;
  std::string name() const override { return "silent leader site"; }

 private:
  bool alter_message(SiteId /*to*/, wire::AgreementMessage& body,
                     Bytes& attachment) const override {
    if (!body.has_pre_prepare() && !body.has_new_view()) return false;
    body.mutable_status();
    attachment.clear();
    return true;
  }
};

class EquivocatingSite final : public LyingInMessages {
 public:
  EquivocatingSite(SiteSeal seal, std::shared_ptr<Faces> faces)
      : LyingInMessages(std::move(seal)), faces_(std::move(faces)) {}
  std::string name() const override { return "equivocating site"; }

 private:
  static constexpr std::size_t kFaces = 4096;
  static constexpr std::size_t kEarlier = 16;

  bool alter_message(SiteId to, wire::AgreementMessage& body, Bytes& attachment) const override {
    if (body.has_pre_prepare()) return propose(to, *body.mutable_pre_prepare(), attachment);
    if (body.has_proposal()) return propose(to, *body.mutable_proposal(), attachment);
    if (body.has_prepare()) return vote(to, *body.mutable_prepare());
    if (body.has_accept()) return vote(to, *body.mutable_accept());
    return body.has_commit() && vote(to, *body.mutable_commit());
  }

  // It adds as many earlier updates as the site's number says; each third site gets one update less
  // instead. In company it deceives these only: the others go on, and the liars' own protocols too.
  template <class Proposal>
  bool propose(SiteId to, Proposal& proposal, Bytes& attachment) const {
    const bool alone = faces_.use_count() == 1;
    if (!alone && to % 3 != 0) return false;
    const auto batch = wire::decode_batch(attachment);
    if (!batch || (*batch)->items.empty()) return false;
    std::vector<Bytes> items = (*batch)->items;
    if (earlier_.size() < kEarlier) earlier_.insert(items.back());
    const std::size_t wanted = to % 3 == 0 ? items.size() - 1 : items.size() + to;
    for (const Bytes& update : earlier_) {
      if (std::ranges::find(items, update) == items.end()) items.push_back(update);
    }
    items.resize(std::min(wanted, items.size()));
    const wire::BatchPtr other = wire::make_batch(std::move(items));
    (*faces_)[{proposal.view(), proposal.sequence(), to}] = other->digest.str();
    if (faces_->size() > kFaces) faces_->erase(faces_->begin());
    proposal.set_digest(other->digest.str());
    attachment = other->encoded;
    return true;
  }
  template <class Vote>
  bool vote(SiteId to, Vote& vote) const {
    const auto face = faces_->find({vote.view(), vote.sequence(), to});
    if (face == faces_->end()) return false;
    vote.set_digest(face->second);
    return true;
  }

  const std::shared_ptr<Faces> faces_;
  mutable std::set<Bytes> earlier_;
};

class MutatingSite final : public LyingSite {
 public:
  MutatingSite(SiteSeal seal, std::uint32_t one_in) : LyingSite(std::move(seal)), one_in_(one_in) {}
  std::string name() const override { return "mutating site"; }

 private:
  bool alter(const Scene& scene, SiteId /*to*/, wire::Leaf& leaf) const override {
    if (scene.random.below(one_in_) != 0) return false;
    change_somewhere(*leaf.mutable_body(), scene.random);
    return true;
  }

  const std::uint32_t one_in_;
};

class PaddingSite final : public LyingSite {
 public:
  PaddingSite(SiteSeal seal, std::uint32_t one_in) : LyingSite(std::move(seal)), one_in_(one_in) {}
  std::string name() const override { return "padding site"; }

 private:
  // Certificates are rare, and the most worth it.
  bool alter(const Scene& scene, SiteId /*to*/, wire::Leaf& leaf) const override {
    constexpr std::size_t kCertificateBytes = 256;
    const bool is_long = leaf.body().size() > kCertificateBytes;
    if (scene.random.below(is_long ? 2 : one_in_) != 0) return false;
    pad_somewhere(*leaf.mutable_body(), scene.random);
    return true;
  }

  const std::uint32_t one_in_;
};

class StarveSite final : public Strategy {
 public:
  explicit StarveSite(SiteId site) : site_(site) {}
  std::string name() const override { return "starve a site"; }

  Frame receive(const Scene& scene, ServerId from, Frame frame) override {
    wire::Envelope envelope;
    if (from.site == scene.self.site || !envelope.ParseFromString(*frame)) return frame;
    if (envelope.kind() == wire::KIND_FORWARD && from.site == site_) return nullptr;
    wire::SiteData data;
    if (envelope.kind() != wire::KIND_SITE_DATA || !data.ParseFromString(envelope.body())) {
      return frame;
    }
    for (const wire::Leaf& leaf : data.leaves()) {
      if (leaf.type() == wire::LEAF_UPDATE) return nullptr;
    }
    return frame;
  }

 private:
  const SiteId site_;
};

class DeceiveClients final : public Strategy {
 public:
  explicit DeceiveClients(Deceit how) : how_(how) {}
  std::string name() const override { return "deceive clients"; }

  Frame receive_from_client(const Scene& /*scene*/, const Bytes& /*client*/, Frame frame) override {
    wire::ClientMessage message;
    const bool drops =
        how_ == Deceit::kDropsUpdates && message.ParseFromString(*frame) && message.has_update();
    return drops ? nullptr : frame;
  }

  std::optional<wire::ClientMessage> answer(const Scene& /*scene*/,
                                            wire::ClientMessage answer) override {
    if (answer.has_query_reply()) forge(*answer.mutable_query_reply());
    if (!answer.has_reply()) return answer;
    wire::Reply& reply = *answer.mutable_reply();
    forge(reply);
    if (how_ == Deceit::kExpiredSessions) {  // The client would sign the update again.
      reply.set_outcome(wire::OUTCOME_SESSION_EXPIRED);
      reply.set_executed_by(0);
    }
    return answer;
  }

 private:
  template <class Reply>
  void forge(Reply& reply) const {
    if (how_ == Deceit::kWrongResults) reply.set_result("forged");
    if (how_ == Deceit::kWrongSequences) reply.set_sequence(reply.sequence() + 1'000'000);
  }

  const Deceit how_;
};

}  // namespace

StrategyPtr deceive_clients(Deceit how) { return std::make_unique<DeceiveClients>(how); }
StrategyPtr silent_leader_site(SiteSeal seal) {
  return std::make_unique<SilentLeaderSite>(std::move(seal));
}
StrategyPtr equivocating_site(SiteSeal seal, std::shared_ptr<Faces> faces) {
  return std::make_unique<EquivocatingSite>(std::move(seal), std::move(faces));
}
StrategyPtr mutating_site(SiteSeal seal, std::uint32_t one_in) {
  return std::make_unique<MutatingSite>(std::move(seal), one_in);
}
StrategyPtr padding_site(SiteSeal seal, std::uint32_t one_in) {
  return std::make_unique<PaddingSite>(std::move(seal), one_in);
}
StrategyPtr starve_site(SiteId site) { return std::make_unique<StarveSite>(site); }

StrategyPtr draw_site_strategy(const SiteSeal& seal, const ClusterConfig& config, Random& random) {
  const std::uint64_t choice = random.below(6);
  if (choice == 0) return silent_leader_site(seal);
  if (choice == 1) return equivocating_site(seal);
  if (choice == 2) return starve_site(static_cast<SiteId>(random.below(config.sites.size())));
  const auto one_in = static_cast<std::uint32_t>(1 + random.below(20));
  return choice == 3 ? padding_site(seal, 8 * one_in) : mutating_site(seal, one_in);
}

}  // namespace steward::sim
