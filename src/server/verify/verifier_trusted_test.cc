// Who may send what to whom in a cluster with trusted nodes.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "protocol/site/machine_timers.h"
#include "protocol/site/site_vote.h"
#include "protocol/site/testing/sites.h"
#include "server/step/output.h"
#include "server/verify/verifier.h"
#include "wire/limits.h"

namespace steward::verify {
namespace {

// Sites 0 and 1 have the trusted nodes 0 to 2 and the executors 3 to 5. Site 2 runs Paxos.
ClusterConfig two_trusted_sites() {
  ClusterConfig config = site::testing::cluster(3, 3, LocalProtocol::kPaxos, WideProtocol::kPaxos);
  for (const SiteId site : {0U, 1U}) {
    config.sites[site].protocol = LocalProtocol::kTrusted;
    config.sites[site].executors.resize(3);
    config.sites[site].executor_faults = 1;
  }
  return config;
}

class TrustedEdge : public ::testing::Test {
 protected:
  using Pairs = std::set<std::string>;

  template <class Message>
  static step::Outgoing message(wire::Kind kind, const Message& body, bool sign = false,
                                wire::BatchPtr batch = nullptr) {
    step::Outgoing out;
    out.kind = kind;
    out.body = body.SerializeAsString();
    out.sign = sign;
    out.attachment = std::move(batch);
    return out;
  }
  // An executor has no key that counts, so it signs with that of a client.
  const crypto::Signer& signer(ServerId id) const {
    return keys_.servers.contains(id) ? *keys_.servers.at(id) : *keys_.client;
  }
  Bytes frame(ServerId from, const step::Outgoing& out) const {
    return step::make_frame(out, keys_.domain, from, signer(from));
  }
  Result<wire::Verified<Inbound>> send(ServerId from, ServerId to, const step::Outgoing& out) {
    Work work;
    return Verifier(config_, keys_.directory, to).from_server(from, frame(from, out), work);
  }
  // The roles between which the message is accepted.
  Pairs accepted(const step::Outgoing& out) {
    const std::map<std::string, ServerId> senders = {{"node", {0, 1}},
                                                     {"executor", {0, 4}},
                                                     {"far node", {1, 1}},
                                                     {"far executor", {1, 4}},
                                                     {"far server", {2, 1}}};
    Pairs pairs;
    for (const auto& [name, from] : senders) {
      if (send(from, {0, 0}, out).ok()) pairs.insert(name + " to node");
      if (send(from, {0, 3}, out).ok()) pairs.insert(name + " to executor");
    }
    EXPECT_FALSE(send({0, 4}, {2, 0}, out).ok());
    return pairs;
  }
  Pairs accepted(const wire::TrustedSiteMessage& body, wire::BatchPtr batch = nullptr) {
    const step::Outgoing out = message(wire::KIND_TRUSTED_SITE, body, false, std::move(batch));
    EXPECT_FALSE(send({2, 1}, {2, 0}, out).ok());
    return accepted(out);
  }

  wire::Delivery delivery() const {
    wire::Delivery body;
    body.set_sequence(9);
    body.set_digest(batch_->digest.str());
    return body;
  }
  Bytes receipt(ServerId by, wire::Kind kind = wire::KIND_DELIVERY) const {
    wire::Envelope envelope;
    EXPECT_TRUE(envelope.ParseFromString(frame(by, message(kind, delivery(), true))));
    return header_of(envelope).SerializeAsString();
  }
  Result<wire::Verified<Inbound>> report(const wire::ExecutorReport& report) {
    wire::TrustedSiteMessage body;
    *body.mutable_report() = report;
    return send({0, 3}, {0, 0}, message(wire::KIND_TRUSTED_SITE, body));
  }

  // It leads from 1.4 by way of 1.2 and 0.0 to 0.3.
  template <class Message>
  static Message routed() {
    Message body;
    body.set_wide(true);
    wire::Route& route = *body.mutable_route();
    route.set_asker_site(1);
    route.set_asker(4);
    route.set_asker_relay(2);
    route.set_source(3);
    return body;
  }
  // All pairs of members of the cluster between which the message is accepted.
  Pairs hops(const step::Outgoing& out) {
    std::vector<ServerId> all;
    for (SiteId site = 0; site < config_.sites.size(); ++site) {
      for (ServerIndex i = 0; i < config_.sites[site].members(); ++i) all.push_back({site, i});
    }
    Pairs pairs;
    for (const ServerId to : all) {
      const Verifier verifier(config_, keys_.directory, to);
      for (const ServerId from : all) {
        Work work;
        if (!verifier.from_server(from, frame(from, out), work)) continue;
        pairs.insert(to_string(from) + " to " + to_string(to));
      }
    }
    return pairs;
  }

  const ClusterConfig config_ = two_trusted_sites();
  const site::testing::Keys keys_ = site::testing::make_keys(config_);
  const wire::BatchPtr batch_ = wire::make_batch({"update"});
};

TEST_F(TrustedEdge, AnExecutorNeitherSendsNorTakesWhatServersSay) {
  const Pairs within = {"node to node"};
  const Pairs anywhere = {"node to node", "far node to node", "far server to node"};
  wire::AgreementMessage vote;
  vote.mutable_accept()->set_sequence(1);
  vote.mutable_accept()->set_digest(batch_->digest.str());
  EXPECT_EQ(accepted(message(wire::KIND_AGREEMENT, vote)), within);
  vote.mutable_view_change()->set_view(1);
  EXPECT_EQ(accepted(message(wire::KIND_VIEW_CHANGE, vote)), within);
  wire::TimerExpired timer;
  timer.set_generation(1);
  EXPECT_EQ(accepted(message(wire::KIND_TIMER_EXPIRED, timer, true)), within);
  EXPECT_EQ(accepted(message(wire::KIND_SHARE_REQUEST, wire::ShareRequest())), within);
  wire::Forward forward;
  forward.add_updates(site::testing::signed_update(keys_, *keys_.client, 1, 1, "x"));
  EXPECT_EQ(accepted(message(wire::KIND_FORWARD, forward)), anywhere);
  wire::Introduction answer;
  answer.mutable_digest_answer()->set_sequence(8);
  EXPECT_EQ(accepted(message(wire::KIND_INTRODUCTION, answer)), anywhere);
}

TEST_F(TrustedEdge, EachMessageOfATrustedSiteHasItsSendersAndReceivers) {
  EXPECT_EQ(accepted(message(wire::KIND_DELIVERY, delivery(), true, batch_)),
            Pairs{"node to executor"});
  wire::TrustedSiteMessage body;
  EXPECT_EQ(accepted(body), Pairs{});
  body.mutable_position()->set_delivered(1);
  EXPECT_EQ(accepted(body), Pairs{"node to executor"});
  body.mutable_report()->set_executed(1);
  EXPECT_EQ(accepted(body), (Pairs{"executor to node", "executor to executor"}));
  body.mutable_batch_request()->set_first(1);
  EXPECT_EQ(accepted(body), (Pairs{"executor to node", "executor to executor"}));
  body.set_shown_delivery(receipt({0, 2}));
  EXPECT_EQ(accepted(body, batch_), Pairs{"executor to executor"});
  body.set_shown_state(receipt({0, 2}));
  EXPECT_EQ(accepted(body), Pairs{"executor to executor"});
  body.mutable_pages_request()->set_sequence(8);
  EXPECT_EQ(accepted(body), (Pairs{"node to node", "node to executor"}));
  body.mutable_pages_answer()->set_number(1);
  EXPECT_EQ(accepted(body), (Pairs{"node to node", "executor to node"}));
}

TEST_F(TrustedEdge, AReceiptIsADeliveryThatATrustedNodeOfThisSiteHasSigned) {
  wire::TrustedSiteMessage shown;
  wire::ExecutorReport with_receipt;
  Bytes altered = receipt({0, 2});
  altered.back() ^= 1;
  for (const Bytes& bad :
       {receipt({0, 4}), receipt({1, 2}), receipt({0, 2}, wire::KIND_TIMER_EXPIRED), altered}) {
    shown.set_shown_delivery(bad);
    EXPECT_EQ(accepted(shown, batch_), Pairs{});
    with_receipt.set_receipt(bad);
    EXPECT_FALSE(report(with_receipt).ok());
  }
  shown.set_shown_delivery(receipt({0, 2}));
  EXPECT_EQ(accepted(shown, wire::make_batch({"another update"})), Pairs{});
  with_receipt.set_receipt(receipt({0, 2}));
  const auto reported = report(with_receipt);
  ASSERT_TRUE(reported.ok());
  EXPECT_EQ(std::get<Reported>(**reported).proven, 9U);
}

TEST_F(TrustedEdge, AReportThatCannotBeTrueIsRefused) {
  wire::ExecutorReport good;
  good.set_source(2);
  good.add_checkpoints()->set_sequence(8);
  good.mutable_checkpoints(0)->set_digest(batch_->digest.str());
  EXPECT_TRUE(report(good).ok());
  std::vector<wire::ExecutorReport> bad(7, good);
  bad[0].set_source(3);
  bad[1].set_executed(limits::kMaxClaimedNumber + 1);
  bad[2].mutable_checkpoints(0)->set_sequence(9);
  bad[3].mutable_checkpoints(0)->set_sequence(0);
  bad[4].mutable_checkpoints(0)->set_digest("short");
  bad[5].mutable_sessions()->set_digest("short");
  for (int i = 0; i < limits::kReportedCheckpoints; ++i) {
    *bad[6].add_checkpoints() = good.checkpoints(0);
  }
  for (std::size_t i = 0; i < bad.size(); ++i) EXPECT_FALSE(report(bad[i]).ok()) << i;
}

TEST_F(TrustedEdge, ThePagesInOneAnswerAreBounded) {
  wire::TrustedSiteMessage body;
  for (std::size_t i = 0; i < limits::kMaxPagesPerMessage; ++i) {
    body.mutable_pages_answer()->add_pages()->set_content("page");
  }
  EXPECT_FALSE(accepted(body).empty());
  body.mutable_pages_answer()->add_pages();
  EXPECT_EQ(accepted(body), Pairs{});
}

TEST_F(TrustedEdge, OnlyAVoteForACheckpointHasADigest) {
  wire::TimerExpired vote;
  const auto is_taken = [&] {
    return send({0, 1}, {0, 0}, message(wire::KIND_TIMER_EXPIRED, vote, true)).ok();
  };
  vote.set_timer(site::timer_of(site::SiteVote::kDigest));
  EXPECT_FALSE(is_taken());
  vote.set_digest(batch_->digest.str());
  EXPECT_TRUE(is_taken());
  vote.set_timer(site::kAckTimer);
  EXPECT_FALSE(is_taken());
}

TEST_F(TrustedEdge, WithoutARouteOnlyTheExecutorsOfOneSiteExchangeState) {
  wire::StateRequest request;
  request.set_wide(true);
  EXPECT_EQ(accepted(message(wire::KIND_STATE_REQUEST, request)), Pairs{"executor to executor"});
  wire::StateAnswer answer;
  answer.set_wide(true);
  EXPECT_EQ(accepted(message(wire::KIND_STATE, answer)), Pairs{"executor to executor"});
}

TEST_F(TrustedEdge, ARoutedMessageTravelsOnlyAlongItsRoute) {
  auto request = routed<wire::StateRequest>();
  EXPECT_EQ(hops(message(wire::KIND_STATE_REQUEST, request)),
            (Pairs{"1.4 to 1.2", "1.2 to 0.0", "0.0 to 0.3"}));
  EXPECT_EQ(hops(message(wire::KIND_STATE, routed<wire::StateAnswer>())),
            (Pairs{"0.3 to 0.0", "0.0 to 1.2", "1.2 to 1.4"}));
  request.mutable_route()->set_source_site(2);
  request.mutable_route()->set_source(1);
  EXPECT_EQ(hops(message(wire::KIND_STATE_REQUEST, request)), (Pairs{"1.4 to 1.2", "1.2 to 2.1"}));
}

TEST_F(TrustedEdge, TheFirstRelayRefusesARouteThatLeadsNowhere) {
  std::vector<wire::StateRequest> bad(6, routed<wire::StateRequest>());
  bad[0].set_wide(false);
  bad[1].mutable_route()->set_source_site(3);
  bad[2].mutable_route()->set_source_site(1);
  bad[3].mutable_route()->set_source(1);
  bad[4].mutable_route()->set_source(6);
  bad[5].mutable_route()->set_source_relay(4);
  for (std::size_t i = 0; i < bad.size(); ++i) {
    EXPECT_FALSE(send({1, 4}, {1, 2}, message(wire::KIND_STATE_REQUEST, bad[i])).ok()) << i;
  }
}

// The envelope of 1.2 is larger than that of 0.3, which omits its site.
TEST_F(TrustedEdge, AnAnswerThatARelayTakesFitsIntoTheFramesOfLaterHops) {
  auto answer = routed<wire::StateAnswer>();
  answer.mutable_list()->assign(limits::kMaxFrameBytes - 1000, 'l');
  EXPECT_TRUE(send({0, 3}, {0, 0}, message(wire::KIND_STATE, answer)).ok());
  const std::size_t used = frame({0, 3}, message(wire::KIND_STATE, answer)).size();
  answer.mutable_list()->append(limits::kMaxFrameBytes - used, 'l');
  const step::Outgoing full = message(wire::KIND_STATE, answer);
  EXPECT_FALSE(send({1, 2}, {1, 4}, full).ok());
  EXPECT_FALSE(send({0, 3}, {0, 0}, full).ok());
}

}  // namespace
}  // namespace steward::verify
