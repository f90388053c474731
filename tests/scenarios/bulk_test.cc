// Large updates cost time in proportion, and nothing else
// (docs/protocols/clients.md#large-messages).
#include <gtest/gtest.h>

#include <algorithm>

#include "service/request/kv.pb.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

constexpr std::size_t kValueBytes = 500'000;

class BulkCase : public WorldCase {
 protected:
  // So many updates, each of so many values, of which `at_once` are under way.
  struct Job {
    SiteId site = 0;
    std::size_t updates = 0;
    std::size_t values = 1;
    std::size_t at_once = 1;
    std::size_t bytes() const { return updates * values * kValueBytes; }
  };

  void begin(ClusterConfig config) {
    make(std::move(config), 1, 100ms);
    world_->run_for(2s);
  }

  void write_next(const Job& job) {
    if (begun_ == job.updates) return;
    kv::Request request;
    kv::Command& command = *request.add_commands();
    command.add_args("MSET");
    for (std::size_t i = 0; i < job.values; ++i) {
      command.add_args("large" + std::to_string(i));
      command.add_args(std::to_string(begun_) + Bytes(kValueBytes, 'x'));
    }
    ++begun_;
    world_->clients(job.site).submit(request.SerializeAsString(), [this, job](const auto& result) {
      EXPECT_TRUE(result.ok());
      ++written_;
      write_next(job);
    });
  }

  // How long it took.
  Duration write(const Job& job) {
    const Duration start = world_->now();
    for (std::size_t i = 0; i < job.at_once; ++i) write_next(job);
    while (written_ < job.updates && world_->now() - start < 60s) world_->run_for(100ms);
    EXPECT_EQ(written_, job.updates);
    return world_->now() - start;
  }

  void expect_the_first_leaders() {
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(30s));
    for (const auto& [id, machine] : world_->machines()) {
      ASSERT_EQ(status(id).local_view() + status(id).wide_view(), 0U) << where_they_are();
    }
  }

  // To the leader site, and from there to each other one.
  void expect_in_proportion(const Job& job) {
    const Duration took = write(job);
    const Duration crossing(job.bytes() * 8'000'000 / config_.topology.wide.rate_bits_per_s);
    EXPECT_LE(took / 1ms, (2 * crossing + 2s) / 1ms);
    expect_the_first_leaders();
    std::size_t crossed = 0;
    for (const auto& [link, bytes] : world_->network().wide_bytes()) crossed += bytes;
    const std::size_t needed = job.bytes() * (config_.sites.size() - (job.site == 0 ? 1 : 0));
    EXPECT_LE(crossed, needed * 5 / 4);
  }

  std::size_t begun_ = 0;
  std::size_t written_ = 0;
};

class Bulk : public BulkCase, public testing::WithParamInterface<NamedCluster> {
  void SetUp() override { begin(GetParam().config); }
};

TEST_P(Bulk, TheLargestUpdateCrossesEachLinkOnce) { expect_in_proportion({1, 1, 4, 1}); }
TEST_P(Bulk, SoDoManyOfAnotherSite) { expect_in_proportion({1, 16, 1, 6}); }

TEST_P(Bulk, SmallUpdatesOvertakeThoseThatWait) {
  expect_in_proportion({0, 16, 1, 8});
  for (const auto& clients : world_->client_pool().all_clients()) {
    // Behind all eight it would be 3.2 s.
    EXPECT_LE(std::ranges::max(clients->update_latencies()) / 1ms, 1500);
  }
}

TEST_P(Bulk, AClientThatRestsIsServedBeforeItsLeaderIsSuspected) {
  // In the integrated protocol only an executed update is progress; nobody rests without others.
  if (config_.wide != WideProtocol::kSteward) world_->stop_clients();
  world_->run_for(1s);
  world_->machine({0, 0}).rest({world_->clients(0).public_key()});
  EXPECT_GE(write({0, 2, 1, 2}), config_.timeouts.fair / 4);
  expect_the_first_leaders();
}

TEST_P(Bulk, ALeaderThatDiesUnderItIsReplaced) {
  write({1, 4, 1, 4});
  world_->inject(Crash{{0, 0}});
  EXPECT_LE(write({1, 8, 1, 4}) / 1s, 30);
}

// The same with a link that is too slow for the client, so that the leader's window holds it back.
TEST_P(Bulk, WhatItsClientLeavesNoRoomForBehindTheWindowCostsNoLeader) {
  const auto key = make_keys(config_, Crypto::kIdeal, 1, 0)->clients[0];
  wire::Update filler;
  filler.set_payload(Bytes(20'000, 'x'));
  wire::Update large;
  large.set_payload(Bytes(500'000, 'x'));
  for (std::uint64_t session = 2; world_->now() < 12s; ++session) {
    give({0, 0}, *key, session, filler);
    for (ServerIndex to = 1; session == 300 && to < config_.sites[0].servers.size(); ++to) {
      give({0, to}, *key, 1, large);
    }
    world_->run_for(session < 300 ? 1ms : 16ms);
  }
  expect_the_first_leaders();
}

INSTANTIATE_TEST_SUITE_P(
    Compositions, Bulk,
    testing::Values(
        NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
        NamedCluster{"FlatPbft", test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft)},
        NamedCluster{"Steward", test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward)}),
    testing::PrintToStringParamName());

using BulkAlone = BulkCase;

TEST_F(BulkAlone, AProposalIsNotRepeatedOnASlowLinkWithinASite) {
  ClusterConfig config = test_cluster(1, 4);
  config.topology.local.rate_bits_per_s = 40'000'000;
  begin(config);
  std::size_t sent = 0;
  world_->network().lose([&sent](ServerId, ServerId, const Bytes& frame) {
    sent += frame.size();
    return false;
  });
  const Job job{0, 2, 4, 1};
  write(job);
  expect_the_first_leaders();
  EXPECT_LE(sent, job.bytes() * 9 / 2);  // to the leader, and to three
}

TEST_F(BulkAlone, ASlowLinkBetweenSitesGivesItsLeaderTime) {
  ClusterConfig config = test_cluster(3, 4);
  config.topology.wide.rate_bits_per_s = 1'000'000;
  config.timeouts.client_retry = 10s;
  begin(config);
  world_->stop_clients();
  expect_in_proportion({1, 1, 4, 1});
}

TEST_F(BulkAlone, ALoneServerHoldsNothingBackForEverEither) {
  begin(test_cluster(1, 1, LocalProtocol::kSingle));
  world_->machine({0, 0}).rest({world_->clients(0).public_key()});
  EXPECT_LE(write({0, 1, 1, 1}), config_.timeouts.fair);
}

// Three single servers, 1 Gbit/s and 50 ms apart, have a window of 16 MiB.
class FastLinks : public testing::Test {
 protected:
  static constexpr std::size_t kUpdateBytes = 64 << 10;

  void begin(Rules rules, std::uint32_t wide_window,
             ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle)) {
    config.topology.wide.rate_bits_per_s = 1'000'000'000;
    config.ordering.wide_window = wide_window;
    WorldOptions options;
    options.rules = rules.number();
    options.workload.other_requests = burst_;
    world_ = *World::make(config, options);
    world_->run_for(2s);
  }

  // Returns the time until all updates are answered.
  Duration write_burst() {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    command.add_args("SET");
    command.add_args("large");
    command.add_args(Bytes(kUpdateBytes, 'x'));
    const Duration start = world_->now();
    for (std::uint32_t i = 0; i < burst_; ++i) {
      world_->clients(i % 3).submit(request.SerializeAsString(),
                                    [this](const auto& result) { written_ += result ? 1U : 0U; });
    }
    while (written_ < burst_ && world_->now() - start < 20s) world_->run_for(10ms);
    return world_->now() - start;
  }

  std::unique_ptr<World> world_;
  std::uint32_t burst_ = 400;
  std::uint32_t written_ = 0;
};

// With 4 MiB in flight, these 25 MiB need seven round trips, and the client's way in addition.
TEST_F(FastLinks, CarryMoreThanTheBaseWindowInARoundTrip) {
  begin(Rules::newest(), 16);
  EXPECT_LE(write_burst() / 1ms, 700);
}

TEST_F(FastLinks, ProposalsKeepTheirSizeInVersion7) {
  begin(Rules(7), 16);
  EXPECT_GT(write_burst() / 1ms, 700);
}

// An update that the machine drops would be repeated only after `client_retry`.
TEST_F(FastLinks, NoUpdateIsDroppedWhileItWaitsForAProposal) {
  begin(Rules::newest(), 8);
  EXPECT_LT(write_burst(), world_->config().timeouts.client_retry);
}

// The window of a new local leader is empty, although the machine still holds updates.
TEST_F(FastLinks, NoUpdateIsDroppedAfterAChangeOfTheLocalLeader) {
  ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle);
  config.sites[0] = test_cluster(3, 3, LocalProtocol::kPaxos).sites[0];
  burst_ = 700;
  begin(Rules::newest(), 16, config);
  world_->after(200ms, [this] {
    Random random(1);
    world_->machine({0, 0}).crash(random);
  });
  RecordProperty("simulated_ms", std::to_string(write_burst() / 1ms));
  EXPECT_EQ(written_, burst_);
  const wire::StatusReply status = world_->machine({0, 1}).server().status();
  EXPECT_EQ(status.local_view(), 1U);
  for (const wire::Counter& counter : status.counters()) {
    if (counter.name() != "machine.update: too many pending") continue;
    EXPECT_EQ(counter.value(), 0U);
  }
}

TEST_F(BulkAlone, TheLogIsBoundedInBytes) {
  ClusterConfig config = test_cluster(1, 1, LocalProtocol::kSingle);
  begin(config);
  for (std::size_t updates = 5; updates <= 40; updates += 5) {
    write({0, updates, 4, 1});
    std::size_t bytes = world_->machine({0, 0}).disk_bytes();
    const auto tape = world_->machine({0, 0}).disk().scan("T");
    for (const auto& [key, piece] : *tape) bytes -= piece.size();
    ASSERT_LE(bytes, 56U << 20) << "after " << updates;
  }
}

}  // namespace
}  // namespace steward::sim
