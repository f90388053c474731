// How the executors of a site with trusted nodes misbehave.

#include <utility>

#include "protocol/site/site_vote.h"
#include "sim/attacks/attacks.h"
#include "wire/limits.h"
#include "wire/receipt.h"
#include "wire/trusted.pb.h"

namespace steward::sim {
namespace {

std::optional<wire::TrustedSiteMessage> site_message_in(const step::Outgoing& message) {
  wire::TrustedSiteMessage body;
  if (message.kind != wire::KIND_TRUSTED_SITE || !body.ParseFromString(message.body)) {
    return std::nullopt;
  }
  return body;
}

template <class Message>
Parcel parcel_of(ServerId to, wire::Kind kind, const Message& body, bool sign = false) {
  step::Outgoing message;
  message.kind = kind;
  message.body = body.SerializeAsString();
  message.sign = sign;
  return {to, std::move(message)};
}

// All colluders tell the same lie, so that theirs add up.
Bytes wrong_digest() { return crypto::sha256("wrong state").str(); }

// A strategy that changes the messages between the members of a trusted site.
class SiteMessageChanger : public Strategy {
 public:
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) final {
    if (auto body = site_message_in(parcel.message)) {
      change(scene, *body, parcel.message);
      parcel.message.body = body->SerializeAsString();
    }
    out.push_back(std::move(parcel));
  }

 private:
  virtual void change(const Scene& scene, wire::TrustedSiteMessage& body,
                      step::Outgoing& message) = 0;
};

class LieInReports final : public SiteMessageChanger {
 public:
  std::string name() const override { return "lie in reports"; }

 private:
  void change(const Scene& scene, wire::TrustedSiteMessage& body,
              step::Outgoing& /*message*/) override {
    if (!body.has_report()) return;
    wire::ExecutorReport& report = *body.mutable_report();
    const Sequence interval = scene.config.ordering.wide_checkpoint_interval;
    const std::uint64_t choice = scene.random.below(6);
    for (wire::StateAt& checkpoint : *report.mutable_checkpoints()) {
      if (choice <= 2) checkpoint.set_digest(wrong_digest());
      if (choice == 2) checkpoint.set_sequence(checkpoint.sequence() + interval);
    }
    if (choice == 3) report.set_executed(limits::kMaxClaimedNumber);
    if (choice == 4) report.set_executed(0);
    report.set_wants_checkpoint(true);
    if (report.has_receipt()) report.set_receipt("");
    if (!report.has_sessions()) return;
    report.mutable_sessions()->set_moved_on(true);
    if (choice % 2 == 0) report.mutable_sessions()->set_digest(wrong_digest());
  }
};

class LieInSessions final : public SiteMessageChanger {
 public:
  std::string name() const override { return "lie in sessions"; }

 private:
  void change(const Scene& scene, wire::TrustedSiteMessage& body,
              step::Outgoing& /*message*/) override {
    if (!body.has_pages_answer() || body.pages_answer().pages().empty()) return;
    wire::PagesAnswer& answer = *body.mutable_pages_answer();
    const std::uint64_t choice = scene.random.below(3);
    if (choice == 0) answer.set_more(true);
    if (choice == 1) answer.mutable_pages()->RemoveLast();
    if (choice == 2) answer.mutable_pages(answer.pages_size() - 1)->clear_content();
  }
};

// Shows its peers batches that were never ordered, with the signature of a real one.
class ForgeDeliveries final : public Strategy {
 public:
  std::string name() const override { return "forge deliveries"; }

  Frame receive(const Scene& /*scene*/, ServerId /*from*/, Frame frame) override {
    wire::Envelope envelope;
    if (envelope.ParseFromString(*frame) && envelope.kind() == wire::KIND_DELIVERY) {
      last_ = std::move(envelope);
    }
    return frame;
  }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const ServerId to = parcel.to;
    out.push_back(std::move(parcel));
    wire::Delivery delivery;
    const bool is_peer = scene.config.sites[to.site].is_executor(to.server) && to != scene.self;
    if (!is_peer || !last_ || !delivery.ParseFromString(last_->body())) return;
    const wire::BatchPtr batch = wire::make_batch({});
    delivery.set_sequence(delivery.sequence() + 1);
    delivery.set_digest(batch->digest.str());
    wire::SignedHeader receipt;
    receipt.set_site(last_->site());
    receipt.set_server(last_->server());
    receipt.set_body(delivery.SerializeAsString());
    receipt.set_signature(last_->signature());
    wire::TrustedSiteMessage shown;
    shown.set_shown_delivery(receipt.SerializeAsString());
    out.push_back(parcel_of(to, wire::KIND_TRUSTED_SITE, shown));
    out.back().message.attachment = batch;
    out.push_back(parcel_of(to, wire::KIND_DELIVERY, delivery, true));
    out.back().message.attachment = batch;
  }

 private:
  std::optional<wire::Envelope> last_;
};

// Sends what only a trusted node may send, within its site and to the others.
class SpeakAsNode final : public Strategy {
 public:
  std::string name() const override { return "speak as a trusted node"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const auto body = site_message_in(parcel.message);
    ServerId to = parcel.to;
    out.push_back(std::move(parcel));
    if (!body || !body->has_report()) return;
    if (scene.random.below(4) == 0) {
      to = {static_cast<SiteId>(scene.random.below(scene.config.sites.size())), 0};
    }
    out.push_back(next(scene, to, body->report().executed()));
  }

 private:
  static Parcel next(const Scene& scene, ServerId to, Sequence executed) {
    const std::uint64_t choice = scene.random.below(4);
    if (choice == 0) {
      wire::TimerExpired vote;
      vote.set_timer(site::timer_of(site::SiteVote::kDigest));
      vote.set_generation(executed);
      vote.set_digest(wrong_digest());
      return parcel_of(to, wire::KIND_TIMER_EXPIRED, vote, true);
    }
    if (choice == 1) {
      wire::TrustedSiteMessage message;
      message.mutable_position()->set_reads(wire::READS_STOPPED);
      return parcel_of(to, wire::KIND_TRUSTED_SITE, message);
    }
    wire::AgreementMessage message;
    const wire::BatchPtr batch = wire::make_batch({});
    if (choice == 2) {
      message.mutable_accept()->set_sequence(executed + 1);
      message.mutable_accept()->set_digest(batch->digest.str());
      return parcel_of(to, wire::KIND_AGREEMENT, message);
    }
    message.mutable_committed()->set_sequence(executed + 1 + scene.random.below(8));
    message.mutable_committed()->set_digest(batch->digest.str());
    return parcel_of(to, wire::KIND_AGREEMENT, message);
  }
};

// Helps to confirm checkpoints, and gives nobody anything else.
class OnlyConfirm final : public Strategy {
 public:
  std::string name() const override { return "only confirm"; }

  void send(const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) override {
    const auto body = site_message_in(parcel.message);
    const bool asks = parcel.message.kind == wire::KIND_STATE_REQUEST;
    if (asks || (body && (body->has_report() || body->has_batch_request()))) {
      out.push_back(std::move(parcel));
    }
  }
  std::optional<wire::ClientMessage> answer(const Scene& /*scene*/,
                                            wire::ClientMessage /*answer*/) override {
    return std::nullopt;
  }
};

// Asks for the whole log again and again, and for the state of other sites.
class AskForEverything final : public Strategy {
 public:
  std::string name() const override { return "ask for everything"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const auto body = site_message_in(parcel.message);
    const ServerId to = parcel.to;
    out.push_back(std::move(parcel));
    if (!body || !body->has_report()) return;
    const Sequence executed = body->report().executed();
    wire::TrustedSiteMessage message;
    message.mutable_batch_request()->set_first(executed - std::min(executed, kBatchesAsked));
    message.mutable_batch_request()->set_last(limits::kMaxClaimedNumber);
    out.push_back(parcel_of(to, wire::KIND_TRUSTED_SITE, message));
    const auto far = static_cast<SiteId>(scene.random.below(scene.config.sites.size()));
    wire::StateRequest request;
    request.set_sequence(executed);
    request.set_wide(true);
    request.set_ranges(Bytes(kRequestBytes, 'x'));
    request.mutable_route()->set_asker_site(scene.self.site);
    request.mutable_route()->set_asker(scene.self.server);
    request.mutable_route()->set_asker_relay(to.server);
    request.mutable_route()->set_source_site(far);
    request.mutable_route()->set_source(scene.config.sites[far].first_holder());
    out.push_back(parcel_of(to, wire::KIND_STATE_REQUEST, request));
  }

 private:
  static constexpr Sequence kBatchesAsked = 8;
  static constexpr std::size_t kRequestBytes = 1 << 10;
};

// Answers reads rightly, but from a state that does not exist.
class ClaimTheFuture final : public Strategy {
 public:
  std::string name() const override { return "claim the future"; }

  std::optional<wire::ClientMessage> answer(const Scene& scene,
                                            wire::ClientMessage answer) override {
    if (!answer.has_query_reply()) return answer;
    if (!is_bold_) is_bold_ = scene.random.below(2) == 0;
    wire::QueryReply& reply = *answer.mutable_query_reply();
    wire::SignedHeader header;
    wire::Delivery receipt;
    if (header.ParseFromString(reply.receipt())) receipt.ParseFromString(header.body());
    reply.set_sequence(*is_bold_ ? 1ULL << 60
                                 : std::max(reply.sequence(), wire::ordered_up_to(receipt)));
    return answer;
  }

 private:
  std::optional<bool> is_bold_;  // Otherwise it claims only what its receipt seems to prove.
};

}  // namespace

StrategyPtr lie_in_reports() { return std::make_unique<LieInReports>(); }
StrategyPtr lie_in_sessions() { return std::make_unique<LieInSessions>(); }
StrategyPtr forge_deliveries() { return std::make_unique<ForgeDeliveries>(); }
StrategyPtr speak_as_node() { return std::make_unique<SpeakAsNode>(); }
StrategyPtr only_confirm() { return std::make_unique<OnlyConfirm>(); }
StrategyPtr ask_for_everything() { return std::make_unique<AskForEverything>(); }
StrategyPtr claim_the_future() { return std::make_unique<ClaimTheFuture>(); }

std::vector<StrategyPtr> draw_executor_strategies(const ClusterConfig& config,
                                                  const crypto::KeyDirectory& keys,
                                                  Random& random) {
  std::vector<StrategyPtr> strategies;
  for (const auto make : {only_confirm, lie_in_reports, lie_in_sessions, lie_in_transfer,
                          forge_deliveries, speak_as_node, ask_for_everything, claim_the_future}) {
    if (random.below(3) == 0) strategies.push_back(make());
  }
  if (!strategies.empty() && random.below(2) == 0) return strategies;
  for (StrategyPtr& other : draw_strategies(config, keys, random)) {
    strategies.push_back(std::move(other));
  }
  return strategies;
}

}  // namespace steward::sim
