// Slow servers must not multiply the load on the links between sites (docs/protocols/overload.md).
#include <gtest/gtest.h>

#include "sim/testing/world_case.h"
#include "wire/stall_report.h"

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
    EXPECT_EQ(world_->checker().violations(), std::vector<std::string>{});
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
  make(test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward), 0);
  const auto key = make_keys(config_, Crypto::kIdeal, 1, 0)->clients[1];
  give({1, 0}, *key, 0, {});
  world_->run_for(2s);
  wire::Update update;
  update.set_client(key->public_key());
  update.set_session(1ULL << 50);
  for (std::uint64_t timestamp = 3; world_->now() < 10s; ++timestamp) {
    update.set_timestamp(timestamp);
    wire::ClientMessage message;
    *message.mutable_update() =
        client::sign_update(world_->seal_of(0).domain, *key, update.SerializeAsString());
    const auto frame = std::make_shared<const Bytes>(message.SerializeAsString());
    for (ServerIndex to = 0; to < 4; ++to) {
      world_->machine({1, to}).receive_from_client(999, key->public_key(), frame);
    }
    world_->run_for(50ms);
  }
  EXPECT_EQ(updates(), 1U);
  EXPECT_GT(status({1, 1}).sequence(), 100U);
  for (const auto& [id, machine] : world_->machines()) {
    EXPECT_EQ(status(id).local_view() + status(id).wide_view(), 0U) << to_string(id);
    EXPECT_EQ(wire::counter_of(status(id), wire::kClientsWaiting), 0U) << to_string(id);
  }
}

TEST_F(Overload, ServersReportThatTheirOwnClientsWait) {
  for (const WideProtocol wide : {WideProtocol::kPaxos, WideProtocol::kSteward}) {
    make(test_cluster(3, 4, LocalProtocol::kPbft, wide), 1, 500ms);
    const auto counter = [this](ServerId id, std::string_view name) {
      return wire::counter_of(status(id), name);
    };
    world_->run_for(1s);
    world_->network().cut_site(2, true);
    world_->run_for(4s);
    for (ServerIndex server = 0; server < 4; ++server) {
      EXPECT_EQ(counter({2, server}, wire::kClientsWaiting), 1U);
    }
    const std::uint64_t ended = counter({2, 3}, wire::kWaitsEnded);
    world_->stop_clients();
    world_->heal();
    EXPECT_TRUE(world_->settle(60s));
    EXPECT_EQ(counter({2, 3}, wire::kClientsWaiting), 0U);
    EXPECT_EQ(counter({2, 3}, wire::kWaitsEnded), ended + 1);
  }
}

}  // namespace
}  // namespace steward::sim
