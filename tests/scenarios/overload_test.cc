// Slow servers must not multiply the load on the links between sites
// (docs/protocols/clients.md#slow-servers), and neither must a load that exceeds those links
// (docs/protocols/bodies.md).
#include "sim/workloads/overload.h"

#include <gtest/gtest.h>

#include "sim/cluster/transport.h"
#include "sim/testing/world_case.h"
#include "wire/status_counters.h"

namespace steward::sim {
namespace {

class Overload : public WorldCase {
 protected:
  struct Load {
    std::uint32_t users = 0;  // of each site
    std::uint32_t payload_bytes = 0;
    std::uint64_t updates = 0;
  };

  // Starved servers run for 20 ms in every 400, and share one core among six while they do.
  std::uint64_t wide_bytes_of_an_update(const Load& load, bool starved) {
    WorldOptions options;
    options.workload.users = load.users;
    options.workload.payload_bytes = load.payload_bytes;
    options.workload.read_percent = 0;
    world_ = *World::make(config_, options);
    world_->run_for(3s);
    const std::uint64_t before = wide_bytes();
    for (const auto& [id, machine] : world_->machines()) machine->slow_cpu(starved ? 6 : 1);
    world_->start_clients();
    while (updates() < load.updates && world_->now() < 200s) {
      for (const auto& [id, machine] : world_->machines()) machine->pause(starved);
      world_->run_for(380ms);
      for (const auto& [id, machine] : world_->machines()) machine->pause(false);
      world_->run_for(20ms);
    }
    EXPECT_GE(updates(), load.updates);
    world_->stop_clients();
    world_->heal();
    EXPECT_TRUE(world_->settle(60s));
    return (wide_bytes() - before) / updates();
  }

  void expect_at_most_twice_the_bytes(WideProtocol wide, const Load& load) {
    config_ = test_cluster(3, 4, LocalProtocol::kPbft, wide);
    const std::uint64_t usual = wide_bytes_of_an_update(load, false);
    const std::uint64_t starved = wide_bytes_of_an_update(load, true);
    EXPECT_LE(starved, 2 * usual);
  }

  std::uint64_t wide_bytes() const {
    std::uint64_t sum = 0;
    for (const auto& [link, bytes] : world_->network().wide_bytes()) sum += bytes;
    return sum;
  }

  void make_idle(WideProtocol wide) {
    make(test_cluster(3, 4, LocalProtocol::kPbft, wide), 0);
    keys_ = make_keys(config_, Crypto::kIdeal, 1, 0)->clients;
    world_->run_for(3s);
  }

  struct Write {
    std::size_t key = 0;
    std::uint64_t session = 0;
    std::uint64_t timestamp = 1;
    Bytes payload = {};
    Bytes origin = {};
  };

  void send(ServerId to, const Write& write) {
    const crypto::Signer& key = *keys_.at(write.key);
    wire::Update update;
    update.set_client(key.public_key());
    update.set_session((1ULL << 50) + write.session);
    update.set_timestamp(write.timestamp);
    update.set_payload(write.payload);
    update.set_origin(write.origin);
    wire::ClientMessage message;
    *message.mutable_update() = client::sign_update(world_->corruption().seal_of(0).domain, key,
                                                    update.SerializeAsString());
    world_->machine(to).receive_from_client(
        999 + write.key, key.public_key(),
        std::make_shared<const Bytes>(message.SerializeAsString()));
  }

  std::uint64_t counter(ServerId id, const metrics::Metric& name) {
    return wire::counter_of(status(id), name);
  }

  // The simulated time without progress after site 0 has lost its leader and forwarder. Site 2
  // crashes `earlier` than that, and has been paused `pauses` times before.
  Duration failover_time(int pauses, Duration earlier) {
    make(test_cluster(3, 3, LocalProtocol::kPaxos, WideProtocol::kPaxos), 1, 200ms);
    world_->run_for(3s);
    for (int i = 0; i < 2 * pauses; ++i) {
      for (const ServerId id : world_->cluster().servers_of(2))
        world_->machine(id).pause(i % 2 == 0);
      world_->run_for(i % 2 == 0 ? 2900ms : 30ms);
    }
    for (const ServerId id : world_->cluster().servers_of(2)) world_->inject(Crash{id});
    world_->run_for(earlier);
    // A link that is idle at the crash would be found broken only after the new leader's first
    // batch. An older message does not keep it busy, because its acknowledgement may be postponed.
    const auto sent = [this] { return status({1, 1}).links(0).next_out(); };
    for (const std::uint64_t old = sent(); sent() == old;) world_->run_for(10ms);
    world_->inject(Crash{{0, 0}});
    const Duration start = world_->now();
    world_->run_for(500ms);
    const std::uint64_t before = updates();
    while (updates() < before + 3 && world_->now() < start + 60s) world_->run_for(100ms);
    return world_->now() - start;
  }

  std::vector<std::shared_ptr<const crypto::Signer>> keys_;
};

TEST_F(Overload, SmallUpdatesCostAtMostTwiceTheBytes) {
  expect_at_most_twice_the_bytes(WideProtocol::kPaxos, {16, 200, 400});
}

TEST_F(Overload, LargeUpdatesCostAtMostTwiceTheBytes) {
  expect_at_most_twice_the_bytes(WideProtocol::kPaxos, {1, 60'000, 30});
}

TEST_F(Overload, SmallUpdatesCostAtMostTwiceTheBytesUnderSteward) {
  expect_at_most_twice_the_bytes(WideProtocol::kSteward, {24, 200, 600});
}

TEST_F(Overload, LargeUpdatesCostAtMostTwiceTheBytesUnderSteward) {
  expect_at_most_twice_the_bytes(WideProtocol::kSteward, {4, 30'000, 90});
}

// Every leader site is late by the configured threshold, so replacing it does not help.
TEST_F(Overload, SitesThatAreAllSlowKeepTheirLeaderSite) {
  ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle);
  config.topology.wide.latency = 700ms;
  config.timeouts.client_retry = 200ms;
  config.timeouts.wide_view_change = 4s;
  config.timeouts.fair = 60s;
  make(config, 0);
  // Each update reaches the leader site as a late one, so that the others time its proposal.
  world_->network().lose([](ServerId, ServerId, const Bytes& frame) {
    wire::Envelope envelope;
    return envelope.ParseFromString(frame) && envelope.kind() == wire::KIND_FORWARD;
  });
  const auto key = make_keys(config_, Crypto::kIdeal, 1, 0)->clients[0];
  for (std::uint64_t session = 0; session < 40; ++session) {
    for (SiteId site = 0; site < 3; ++site) {
      if (site != status({site, 0}).leader_site()) give({site, 0}, *key, session, {});
    }
    world_->run_for(10s);
  }
  EXPECT_EQ(updates(), 40U);
  EXPECT_EQ(status({1, 0}).wide_view(), 0U);
}

TEST_F(Overload, UpdatesThatSkipATimestampCostNoRepresentativeItsOffice) {
  make_idle(WideProtocol::kSteward);
  send({1, 0}, {});
  world_->run_for(2s);
  for (std::uint64_t timestamp = 3; world_->now() < 13s; ++timestamp) {
    for (const ServerId to : world_->cluster().servers_of(1)) send(to, {.timestamp = timestamp});
    world_->run_for(50ms);
  }
  EXPECT_EQ(updates(), 1U);
  EXPECT_GT(status({1, 1}).sequence(), 100U);
  for (const auto& [id, machine] : world_->machines()) {
    EXPECT_EQ(status(id).local_view() + status(id).wide_view(), 0U) << to_string(id);
    EXPECT_EQ(counter(id, wire::counters::kClientsWaiting), 0U) << to_string(id);
  }
}

TEST_F(Overload, ServersReportThatTheirOwnClientsWait) {
  for (const WideProtocol wide : {WideProtocol::kPaxos, WideProtocol::kSteward}) {
    make(test_cluster(3, 4, LocalProtocol::kPbft, wide), 1, 500ms);
    world_->run_for(1s);
    world_->network().cut_site(2, true);
    world_->run_for(6s);
    for (ServerIndex server = 0; server < 4; ++server) {
      EXPECT_EQ(counter({2, server}, wire::counters::kClientsWaiting), 1U);
    }
    const std::uint64_t ended = counter({2, 3}, wire::counters::kWaitsEnded);
    world_->stop_clients();
    world_->heal();
    EXPECT_TRUE(world_->settle(60s));
    EXPECT_EQ(counter({2, 3}, wire::counters::kClientsWaiting), 0U);
    EXPECT_EQ(counter({2, 3}, wire::counters::kWaitsEnded), ended + 1);
  }
}

TEST_F(Overload, ARepresentativeThatIgnoresOtherSitesDelaysEachUpdateOnlyByT0) {
  make_idle(WideProtocol::kSteward);
  world_->network().lose([](ServerId from, ServerId to, const Bytes& frame) {
    wire::Envelope envelope;
    return from.site != 0 && to == ServerId{0, 0} && envelope.ParseFromString(frame) &&
           envelope.kind() == wire::KIND_FORWARD;
  });
  for (std::uint64_t session = 0; session < 8; ++session) {
    send({1, 1}, {.session = session});
    world_->run_for(config_.timeouts.client_retry + 500ms);
    ASSERT_EQ(updates(), session + 1);
  }
}

TEST_F(Overload, ASiteThatWasSlowAndCrashedDoesNotDelayAFailover) {
  for (const Duration earlier : {1s, 30s}) {
    const Duration usual = failover_time(0, earlier);
    EXPECT_LE(failover_time(3, earlier).count(), (usual + 1s).count());
  }
}

TEST_F(Overload, AClientWhoseUpdateWasDroppedForItsQuotaDoesNotCountAsWaiting) {
  for (const WideProtocol wide : {WideProtocol::kPaxos, WideProtocol::kSteward}) {
    make_idle(wide);
    const Bytes large(900'000, 'x');
    for (std::uint64_t session = 1; session <= 5; ++session) send({1, 1}, {0, session, 5, large});
    send({1, 1}, {.payload = large});
    world_->run_for(5s);
    EXPECT_EQ(updates(), 0U);
    EXPECT_EQ(counter({1, 1}, wire::counters::kClientsWaiting), 0U);
  }
}

TEST_F(Overload, AfterAnAnswerToAnotherClientAClientCountsOnlyIfItAsksAgain) {
  make_idle(WideProtocol::kSteward);
  const Write lost{.payload = "never arrives"};
  world_->network().lose([payload = lost.payload](ServerId, ServerId, const Bytes& frame) {
    return frame.find(payload) != Bytes::npos;
  });
  for (std::uint64_t session = 0; session < 2; ++session) {
    send({1, 1}, lost);
    world_->run_for(500ms);
    EXPECT_EQ(counter({1, 1}, wire::counters::kClientsWaiting), 1U);
    send({1, 1}, {.key = 1, .session = session});
    world_->run_for(500ms);
    EXPECT_EQ(counter({1, 1}, wire::counters::kClientsWaiting), 0U);
  }
}

TEST_F(Overload, AnAbandonedUpdateDoesNotCountOnceItsKeyIsAnsweredAndAsksAgain) {
  make_idle(WideProtocol::kSteward);
  const Write lost{.session = 9, .payload = "never arrives"};
  world_->network().lose([payload = lost.payload](ServerId, ServerId, const Bytes& frame) {
    return frame.find(payload) != Bytes::npos;
  });
  send({1, 1}, lost);
  send({1, 1}, {.session = 1});
  world_->run_for(500ms);
  send({1, 1}, {.session = 2});
  world_->run_for(500ms);
  EXPECT_EQ(counter({1, 1}, wire::counters::kWaitsEnded), 2U);
  EXPECT_EQ(counter({1, 1}, wire::counters::kClientsWaiting), 0U);
}

TEST_F(Overload, OnlyASessionThatAskedAtTheServerEndsAWait) {
  make_idle(WideProtocol::kPaxos);
  world_->network().lose(
      [](ServerId from, ServerId to, const Bytes&) { return from.site == 2 && to.site != 2; });
  send({2, 1}, {.session = 1});
  for (const std::uint64_t session : {2U, 3U}) send({0, 1}, {.session = session});
  world_->run_for(1s);
  EXPECT_EQ(status({2, 1}).updates_executed(), 2U);
  EXPECT_EQ(counter({2, 1}, wire::counters::kClientsWaiting), 1U);
  EXPECT_EQ(counter({2, 1}, wire::counters::kWaitsEnded), 0U);
  EXPECT_EQ(counter({0, 1}, wire::counters::kWaitsEnded), 2U);
}

TEST_F(Overload, AForwardedUpdateThatWasOrderedInVainDoesNotWait) {
  make_idle(WideProtocol::kPaxos);
  send({1, 1}, {.timestamp = 1, .origin = Bytes(16, 'a')});
  send({1, 1}, {.timestamp = 2, .origin = Bytes(16, 'b')});
  world_->run_for(1s);
  EXPECT_EQ(status({1, 1}).updates_executed(), 1U);
  EXPECT_FALSE(status({1, 1}).updates_wait()) << "another origin has taken its session";

  send({1, 1}, {.session = 1, .timestamp = 2});
  world_->run_for(2 * config_.timeouts.client_retry);
  EXPECT_EQ(status({1, 1}).updates_executed(), 1U);
  EXPECT_FALSE(status({1, 1}).updates_wait()) << "it was ordered before its predecessor";
  send({1, 1}, {.session = 1, .timestamp = 1});
  world_->run_for(1s);
  EXPECT_EQ(status({1, 1}).updates_executed(), 3U) << "it is ordered again in its turn";
  EXPECT_FALSE(status({1, 1}).updates_wait());
}

// The cluster file states no links, like one that `steward init` has written.
class ThinLinks : public WorldCase, public testing::WithParamInterface<NamedCluster> {
 protected:
  static constexpr LinkConfig kThin{25ms, 2'000'000, 0};
  static constexpr LinkConfig kRoomy{25ms, 10'000'000, 0};
  static constexpr HeavyLoad kBurst{.duration = 15s};
  static constexpr HeavyLoad kModerate{
      .value_bytes = 20'000, .offered_bits_per_s = 1'000'000, .duration = 10s};
  static constexpr ServerId kHolder{0, 0};  // It leads, forwards and represents at the start.
  static constexpr ServerId kBystander{0, 3};

  void start(const LinkConfig& links) {
    config_ = GetParam().config;
    config_.topology.wide = {};
    WorldOptions options;
    options.workload.other_requests = kBurst.writers;
    options.workload.has_windows = true;
    options.throttles = true;
    world_ = *World::make(config_, options);
    world_->network().set_wide_links(links);
    world_->run_for(3s);
  }

  void attack(ServerId server, BodyAttack how) {
    world_->corrupt({server}, std::vector<StrategyPtr>());
    world_->network().transport().attack(server, how);
  }

  OverloadReport expect_recovery(const HeavyLoad& load, Duration within) {
    const OverloadReport report = run_overload(*world_, load, {.calm = 5s, .patience = within});
    EXPECT_TRUE(report.has_recovered);
    EXPECT_EQ(report.failed_writes, 0U);
    EXPECT_TRUE(world_->settle(60s));
    return report;
  }

  // These servers send the first site's proposals to the other sites.
  std::set<ServerIndex> senders() {
    const wire::StatusReply seen = status({0, 2});
    if (config_.wide == WideProtocol::kSteward) return {seen.local_leader()};
    return {seen.links(0).forwarder(), seen.links(1).forwarder()};
  }

  void expect_same_holders() {
    EXPECT_EQ(senders(), std::set{kHolder.server});
    for (SiteId site = 0; site < 3; ++site) {
      EXPECT_EQ(status({site, 2}).local_view() + status({site, 2}).wide_view(), 0U) << site;
    }
  }
};

TEST_P(ThinLinks, ABurstEndsWithItsLoad) {
  start(kThin);
  const OverloadReport report = expect_recovery(kBurst, 15s);
  EXPECT_LE(report.link_bytes_per_acknowledged_byte(), 3.5);
  EXPECT_GT(report.longest_light_wait, config_.timeouts.client_retry) << "it was no overload";
}

TEST_P(ThinLinks, AMinuteOfOverloadEndsWithItsLoad) {
  start(kThin);
  const OverloadReport report = expect_recovery({.duration = 60s}, 15s);
  EXPECT_LE(report.link_bytes_per_acknowledged_byte(), 3.5);
  EXPECT_GE(report.goodput_bytes_per_s, 200'000);
}

TEST_P(ThinLinks, LinksThatGain400msStillCarryTheLoad) {
  start(kRoomy);
  world_->after(2s, [this] {
    world_->network().set_wide_links({kRoomy.latency + 400ms, kRoomy.rate_bits_per_s, 0});
  });
  const OverloadReport report = expect_recovery(kBurst, 15s);
  EXPECT_LE(report.link_bytes_per_acknowledged_byte(), 3.5);
  EXPECT_GE(report.goodput_bytes_per_s, 300'000);
}

TEST_P(ThinLinks, ABystanderThatWithholdsDelaysNobodyForLongAndGetsNobodyReplaced) {
  start(kRoomy);
  attack(kBystander, BodyAttack::kOffersAndWithholds);
  const OverloadReport report = expect_recovery(kModerate, 1s);
  EXPECT_LT(report.longest_light_wait, config_.timeouts.client_retry);
  EXPECT_EQ(report.skipped_writes, 0U);
  expect_same_holders();
}

TEST_P(ThinLinks, ABystanderThatWithholdsDoesNotProlongAnOverload) {
  start(kThin);
  attack(kBystander, BodyAttack::kOffersAndWithholds);
  expect_recovery(kBurst, 15s);
}

TEST_P(ThinLinks, ASenderThatWithholdsIsReplaced) {
  start(kRoomy);
  ASSERT_EQ(senders(), std::set{kHolder.server});
  attack(kHolder, BodyAttack::kWithholds);
  expect_recovery(kModerate, 5s);
  EXPECT_FALSE(senders().contains(kHolder.server));
}

TEST_P(ThinLinks, FloodsOfOffersAndRequestsDelayNobody) {
  start(kRoomy);
  attack(kBystander, BodyAttack::kFloodsOffers);
  attack({1, 0}, BodyAttack::kFloodsRequests);
  const OverloadReport report = expect_recovery(kModerate, 1s);
  EXPECT_LT(report.longest_light_wait, 1s);
  expect_same_holders();
}

INSTANTIATE_TEST_SUITE_P(Architectures, ThinLinks,
                         testing::Values(NamedCluster{"Paxos", test_cluster(3, 4)},
                                         NamedCluster{"Steward",
                                                      test_cluster(3, 4, LocalProtocol::kPbft,
                                                                   WideProtocol::kSteward)}),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace steward::sim
