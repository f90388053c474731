// What may not stop a cluster that runs Steward, nor starve it: false beliefs that there is work,
// state that nobody has, and what one liar a site can ask for again and again.
#include <gtest/gtest.h>

#include "client/client.h"
#include "crypto/merkle.h"
#include "service/request/kv.pb.h"
#include "sim/checks/steward_words.h"
#include "sim/testing/violations.h"
#include "sim/testing/world_case.h"
#include "wire/site.pb.h"

namespace steward::sim {
namespace {

ClusterConfig steward_cluster() {
  ClusterConfig config = test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward);
  config.timeouts.view_change = 500ms;
  config.timeouts.client_retry = 1s;
  config.ordering.checkpoint_interval = 16;
  return config;
}

Frame frame_of(ServerId from, wire::Kind kind, BytesView body) {
  wire::Envelope envelope;
  envelope.set_kind(kind);
  envelope.set_site(from.site);
  envelope.set_server(from.server);
  envelope.set_body(body.data(), body.size());
  return std::make_shared<const Bytes>(envelope.SerializeAsString());
}

// A word with the site's signature.
Bytes word_of(SiteId site, const SiteSeal& seal, const wire::hierarchy::SiteMessage& body) {
  wire::SiteData data;
  data.set_site(site);
  data.set_leaf_count(1);
  wire::Leaf& leaf = *data.add_leaves();
  leaf.set_type(wire::LEAF_HIERARCHY);
  leaf.set_destination(~0U);
  leaf.set_body(body.SerializeAsString());
  const crypto::MerkleTree tree(
      {crypto::merkle_leaf(wire::leaf_statement(seal.domain, site, leaf))});
  data.set_root(tree.root().str());
  const Bytes statement = wire::site_statement(seal.domain, site, 0, 1, tree.root());
  std::vector<crypto::SignatureShare> parts;
  for (ServerIndex server = 0; server < seal.key->threshold(); ++server) {
    parts.push_back({server, seal.shares[server]->share(statement)});
  }
  data.set_signature(*seal.key->combine(statement, parts));
  return data.SerializeAsString();
}

class StewardLiveness : public WorldCase {
 protected:
  void make(std::uint32_t users = 4, Duration think = 20ms) {
    WorldCase::make(steward_cluster(), users, think);
  }
  std::vector<ServerId> servers_of(SiteId site) const {
    std::vector<ServerId> all;
    for (const auto& [id, machine] : world_->machines()) {
      if (id.site == site) all.push_back(id);
    }
    return all;
  }
  // Until some more updates are executed.
  Duration until_served(Duration limit) {
    const Duration begun = world_->now();
    const std::uint64_t before = updates();
    while (updates() < before + 20 && world_->now() < begun + limit) world_->run_for(20ms);
    return world_->now() - begun;
  }
  void expect_patience() {
    for (const auto& [id, machine] : world_->machines()) {
      const wire::StatusReply one = status(id);
      EXPECT_FALSE(one.local_changing() || one.wide_changing()) << to_string(id);
      EXPECT_EQ(one.wide_view(), status({0, 0}).wide_view()) << to_string(id);
    }
  }
  void finish() {
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(60s)) << where_they_are();
  }
  void expect_level_soon_after_loss_of_representative() {
    config_ = steward_cluster();
    config_.timeouts.view_change = 1s;
    WorldOptions options;
    options.workload.users = 36;
    options.workload.think = 20ms;
    world_ = *World::make(config_, options);
    world_->start_clients();
    world_->run_for(2s);
    world_->inject(Crash{{1, 0}});
    world_->run_for(5s);
    for (int i = 0; i < 50; ++i) {
      world_->run_for(100ms);
      for (const ServerIndex server : {1U, 2U, 3U}) {
        ASSERT_EQ(status({1, server}).local_view(), 1U) << where_they_are();
        ASSERT_GT(status({1, server}).sequence() + 32, status({2, 1}).sequence())
            << where_they_are();
      }
    }
    world_->inject(Restart{{1, 0}});
    finish();
  }
};

// Nobody waits for how a view began that others are through with, and the first update after a
// quiet time is served at once.
TEST_F(StewardLiveness, ServersThatRestartAndASiteThatWasCutOffKeepTheOthersCompany) {
  make();
  world_->run_for(1s);
  world_->inject(CutSite{0, true});
  world_->run_for(20s);
  world_->inject(CutSite{0, false});
  world_->run_for(5s);
  world_->stop_clients();
  ASSERT_TRUE(world_->settle(20s)) << where_they_are();
  EXPECT_GE(status({0, 0}).wide_view(), 1U);
  for (SiteId site = 0; site < 3; ++site) {
    for (const ServerIndex server : {2U, 3U}) {
      world_->inject(Crash{{site, server}});
      world_->run_for(500ms);
      world_->inject(Restart{{site, server}});
      world_->run_for(500ms);
    }
  }
  world_->run_for(40s);
  expect_patience();
  world_->start_clients();
  EXPECT_LT(until_served(30s), 1500ms) << where_they_are();
  finish();
}

// The others go on meanwhile, faster than what they did can be asked for in small pieces.
TEST_F(StewardLiveness, ASiteThatLosesItsRepresentativeUnderLoadHasAnotherAndIsLevelSoon) {
  expect_level_soon_after_loss_of_representative();
}

// Snapshots are forgotten in less time than a dead server is waited for.
TEST_F(StewardLiveness, ASiteWithADeadServerGetsASnapshotWhileCheckpointsRace) {
  WorldCase::make(steward_cluster(), 36);
  world_->run_for(1s);
  world_->inject(Crash{{1, 3}});
  world_->inject(CutSite{1, true});
  world_->run_for(2s);
  const Sequence missed = status({2, 1}).sequence();
  world_->inject(CutSite{1, false});
  world_->run_for(6s);
  for (const ServerIndex server : {0U, 1U, 2U}) {
    EXPECT_GT(status({1, server}).sequence(), missed) << where_they_are();
  }
  finish();
}

// The leader site is lost, with the state of its last checkpoint. A liar shows everybody else that
// there is one.
TEST_F(StewardLiveness, StateThatNobodyHasHoldsNobodyUp) {
  make();
  world_->run_for(2s);
  wire::hierarchy::SiteMessage checkpoint;
  checkpoint.mutable_site_checkpoint()->set_sequence(status({1, 1}).sequence() / 16 * 16 + 64);
  checkpoint.mutable_site_checkpoint()->set_digest(crypto::sha256("a lost state").str());
  const Bytes word = word_of(0, world_->corruption().seal_of(0), checkpoint);
  for (const ServerId lost : servers_of(0)) world_->inject(Crash{lost});
  for (const ServerId liar : {ServerId{1, 0}, ServerId{2, 0}}) world_->inject(Crash{liar});
  const std::uint64_t before = updates();
  const Duration end = world_->now() + 40s;
  while (updates() < before + 20 && world_->now() < end) {
    for (const SiteId site : {1U, 2U}) {
      for (ServerIndex server = 1; server < 4; ++server) {
        world_->machine({site, server})
            .receive({site, 0}, frame_of({site, 0}, wire::KIND_SITE_WORD, word));
      }
    }
    world_->run_for(50ms);
  }
  EXPECT_GE(updates(), before + 20) << where_they_are();
}

// Gives nobody any state, and remembers what its site has certified.
class Withholds final : public Strategy {
 public:
  std::string name() const override { return "withholds state"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const auto word = site_word_in(parcel.message);
    if (word && word->body.has_site_checkpoint() && scene.self.site == 1) {
      certified[word->body.site_checkpoint().sequence()] = parcel.message.body;
    }
    if (parcel.message.kind != wire::KIND_STATE) out.push_back(std::move(parcel));
  }

  std::map<Sequence, Bytes> certified;
};

// Nobody keeps the states that they are of any more.
TEST_F(StewardLiveness, AServerThatWasAwayCatchesUpWhateverOldCheckpointsItIsShown) {
  make(8);
  auto liars = std::make_unique<Withholds>();
  const std::map<Sequence, Bytes>& certified = liars->certified;
  world_->corrupt({{0, 1}, {1, 0}, {2, 1}}, std::move(liars));
  world_->run_for(1s);
  const ServerId away{1, 2};
  const Sequence missed = status(away).sequence();
  world_->inject(Crash{away});
  world_->run_for(15s);
  ASSERT_GT(status({1, 1}).sequence(), missed + 20 * 16);
  const auto old = certified.upper_bound(missed + 16);
  ASSERT_NE(old, certified.end());
  world_->inject(Restart{away});
  for (int i = 0; i < 15'000; ++i) {
    world_->machine(away).receive({1, 0}, frame_of({1, 0}, wire::KIND_SITE_WORD, old->second));
    world_->run_for(1ms);
  }
  EXPECT_GT(status(away).sequence() + 32, status({1, 1}).sequence());
  finish();
}

// Liars ask the servers of other sites for state that their sites have, and are given none.
class AsksForState final : public Strategy {
 public:
  std::string name() const override { return "asks for state"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    out.push_back(std::move(parcel));
    if (sequence == 0 || scene.now < last_[scene.self] + 10ms) return;
    last_[scene.self] = scene.now;
    for (SiteId site = 0; site < 3; ++site) {
      wire::StateRequest request;
      request.set_sequence(sequence);
      request.set_number(++number_);
      request.set_wide(scene.config.wide != WideProtocol::kSteward);
      step::Outgoing message;
      message.kind = wire::KIND_STATE_REQUEST;
      message.body = request.SerializeAsString();
      if (site != scene.self.site) out.push_back({{site, 1}, message});
    }
  }

  Sequence sequence = 0;

 private:
  std::map<ServerId, Duration> last_;
  std::uint64_t number_ = 0;
};

TEST_F(StewardLiveness, NobodyHasOtherSitesSendItStateThatItsSiteHas) {
  for (const WideProtocol wide : {WideProtocol::kSteward, WideProtocol::kPaxos}) {
    ClusterConfig config = steward_cluster();
    config.wide = wide;
    config.ordering.wide_checkpoint_interval = 16;
    WorldCase::make(config, 4, 20ms);
    auto liars = std::make_unique<AsksForState>();
    AsksForState& strategy = *liars;
    world_->corrupt({{0, 3}, {1, 3}, {2, 3}}, std::move(liars));
    world_->run_for(2s);
    for (int i = 0; i < 20; ++i) {
      strategy.sequence = status({0, 1}).sequence() / 16 * 16;
      world_->run_for(100ms);
    }
    for (SiteId site = 0; site < 3; ++site) {
      EXPECT_EQ(status({site, 1}).transfer().given_bytes(), 0U) << to_string(ServerId{site, 1});
    }
    finish();
  }
}

// One that lies asks the leader site for it, again and again.
TEST_F(StewardLiveness, NobodyHasLinksFilledWithWhatWasOrderedLongAgo) {
  make();
  world_->run_for(3s);
  world_->stop_clients();
  ASSERT_TRUE(world_->settle(20s)) << where_they_are();
  world_->run_for(2s);  // until the last batches no longer count as being on their way
  const ServerId liar{2, 3};
  wire::hierarchy::ServerMessage said;
  said.mutable_standing()->set_global_installed(true);
  said.mutable_standing()->set_aru(status(liar).sequence() - 16);
  const Frame frame = frame_of(liar, wire::KIND_HIERARCHY, said.SerializeAsString());
  const auto cost = [&](int times) {
    const std::uint64_t before = world_->network().wide_bytes().at({0, 2});
    for (int i = 0; i < times; ++i) {
      for (const ServerId to : servers_of(0)) world_->machine(to).receive(liar, frame);
      world_->run_for(20ms);
    }
    return world_->network().wide_bytes().at({0, 2}) - before;
  };
  const std::uint64_t once = cost(1);
  EXPECT_GT(once, 16 * 100U);
  EXPECT_LT(cost(500), 4 * once);
  finish();
}

// One that lies tells some servers of the leader site, but for its representative, that it waits.
TEST_F(StewardLiveness, WhoSaysToSomeThatItWaitsHasNobodyReplaced) {
  make();
  world_->run_for(1s);
  world_->stop_clients();
  ASSERT_TRUE(world_->settle(20s)) << where_they_are();
  world_->inject(Crash{{0, 3}});  // says nothing else
  for (int i = 0; i < 200; ++i) {
    wire::Introduction said;
    said.mutable_awaited()->set_sequence(status({0, 1}).sequence() + 1);
    for (const SiteId site : {0U, 1U}) {
      for (const ServerIndex server : {1U, 2U}) {
        world_->machine({site, server})
            .receive({0, 3}, frame_of({0, 3}, wire::KIND_INTRODUCTION, said.SerializeAsString()));
      }
    }
    world_->run_for(100ms);
    for (const ServerIndex server : {1U, 2U}) {
      ASSERT_FALSE(status({0, server}).local_changing()) << where_they_are();
      ASSERT_FALSE(status({1, server}).local_changing()) << where_they_are();
    }
  }
  EXPECT_EQ(status({0, 1}).local_view(), 0U);
  world_->inject(Restart{{0, 3}});
  finish();
}

// One server of each site takes an update that reaches nobody else before its session expires.
TEST_F(StewardLiveness, WhatHasExpiredUnderOlderRulesIsWaitedForByNobody) {
  WorldOptions options;
  options.rules = 2;  // by which two updates expire sessions, and it does not take thousands
  options.workload = {.users = 1, .think = 50ms};
  options.bad_clients = 1;
  config_ = steward_cluster();
  world_ = *World::make(config_, options);
  world_->start_clients();
  world_->client_pool().bad_clients()[0]->stop();
  // The test borrows the key of the bad client, which does not expect the answers.
  allow_violation("exactly once: a bad client is told what it did not ask");
  const auto key = make_keys(config_, Crypto::kIdeal, 1, 1)->bad_clients[0];
  const wire::Domain domain = world_->corruption().seal_of(0).domain;
  const auto ask = [&](ServerId to, std::uint64_t session, std::uint64_t timestamp,
                       const std::vector<Bytes>& words, int times) {
    kv::Request request;
    for (int i = 0; i < times; ++i) {
      kv::Command* command = request.add_commands();
      for (const Bytes& word : words) command->add_args(word);
    }
    wire::Update update;
    update.set_client(key->public_key());
    update.set_session(session);
    update.set_timestamp(timestamp);
    update.set_payload(request.SerializeAsString());
    wire::ClientMessage message;
    *message.mutable_update() = client::sign_update(domain, *key, update.SerializeAsString());
    world_->machine(to).receive_from_client(
        999, key->public_key(), std::make_shared<const Bytes>(message.SerializeAsString()));
    world_->run_for(1s);
  };
  ask({0, 0}, 1, 1, {"SET", "a", "1"}, 1);
  ask({0, 0}, 2, 1, {"SET", "big", Bytes(512 << 10, 'x')}, 1);
  world_->run_for(3s);
  const ServerId alone{1, 2};
  std::vector<ServerId> all;
  for (const auto& [id, machine] : world_->machines()) all.push_back(id);
  world_->inject(Block{{alone}, all});
  ask(alone, 1, 2, {"SET", "a", "2"}, 1);
  const std::vector<Bytes> large = {"SET", "b", Bytes(499'000, 'x')};
  for (const unsigned session : {11U, 12U, 13U, 14U})
    ask(alone, session, 1, large, 4);  // all its room
  // Answers of more than a client may have kept.
  for (const unsigned session : {20U, 21U}) ask({0, 0}, session, 1, {"GET", "big"}, 9);
  world_->inject(Block{{alone}, all, false});
  world_->run_for(10s);
  EXPECT_EQ(status(alone).queued_events(), 0U) << where_they_are();
  const auto keys = status(alone).keys();
  ask(alone, 30, 1, large, 1);
  world_->run_for(5s);
  EXPECT_GT(status(alone).keys(), keys) << "it has room again";
  world_->stop_clients();
  EXPECT_TRUE(world_->settle(60s)) << where_they_are();
}

}  // namespace
}  // namespace steward::sim
