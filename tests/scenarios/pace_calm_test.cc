// Pace replaces no correct holder of a role, and costs little, on slow or busy machines and beside
// Byzantine followers (docs/protocols/pace.md#beats).
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "pace_case.h"

namespace steward::sim {
namespace {

Parcel complaint_to(ServerId to) {
  wire::PaceMessage message;
  message.mutable_impatient()->set_agrees(true);
  Parcel parcel{to, {}};
  parcel.message.kind = wire::KIND_PACE;
  parcel.message.body = message.SerializeAsString();
  return parcel;
}

// A follower does what it can to make correct holders look slow. It claims the fastest disk and the
// shortest beat, finds every link late, always complains, and keeps showing updates as overdue.
class Slander {
 public:
  void operator()(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) {
    if (parcel.message.kind == wire::KIND_PACE) lie(parcel.message.body);
    std::deque<Bytes>& updates = updates_[scene.self];
    wire::Forward forward;
    if (parcel.message.kind == wire::KIND_FORWARD && forward.ParseFromString(parcel.message.body)) {
      updates.insert(updates.end(), forward.updates().begin(), forward.updates().end());
      while (updates.size() > 8) updates.pop_front();
    }
    const ServerId to = parcel.to;
    out.push_back(std::move(parcel));
    if (to.site != scene.self.site || scene.now < next_[to]) return;
    next_[to] = scene.now + 20ms;
    out.push_back(complaint_to(to));
    if (updates.empty()) return;
    forward.set_overdue(true);
    forward.mutable_updates()->Assign(updates.begin(), updates.end());
    Parcel& shown = out.emplace_back(Parcel{to, {}});
    shown.message.kind = wire::KIND_FORWARD;
    shown.message.body = forward.SerializeAsString();
  }

 private:
  static void lie(Bytes& body) {
    wire::PaceMessage message;
    if (!message.ParseFromString(body)) return;
    if (message.has_echo_answer()) {
      message.mutable_echo_answer()->set_sync_us(0);
      message.mutable_echo_answer()->set_beat_us(0);
    }
    if (message.has_link_answer()) message.mutable_link_answer()->set_missed(1000);
    body = message.SerializeAsString();
  }

  std::map<ServerId, std::deque<Bytes>> updates_;
  std::map<ServerId, Duration> next_;
};

class PaceIsCalm : public PaceCase {
 protected:
  static WorldOptions with_slow_disks() {
    WorldOptions options = with_users(12);
    options.disk.sync = 30ms;
    return options;
  }

  static WorldOptions on_two_cores(std::uint32_t users) {
    WorldOptions options = with_users(users);
    options.costs.send = 160us;
    options.disk.sync = 200us;
    options.cores = 2;
    return options;
  }

  // `unpaced_rate` is what rate_in() gave in release 0.5 at cluster version 7, which had no pace.
  void expect_calm_under_load(const ClusterConfig& config, const WorldOptions& options,
                              Duration time, double unpaced_rate) {
    begin(config, options);
    run(600ms);
    EXPECT_GE(rate_in(time), 0.95 * unpaced_rate);
    expect_calm();
  }

  // In every 200 ms, one server of each site stands still for 100 ms.
  void expect_calm_with_pauses(ClusterConfig config, Duration time) {
    begin(std::move(config), with_users(4));
    Random random(7);
    for (const Duration end = world_->now() + time; world_->now() < end; run(200ms)) {
      for (SiteId site = 0; site < config_.sites.size(); ++site) {
        const std::size_t servers = config_.sites[site].servers.size();
        const ServerId id{site, static_cast<ServerIndex>(random.below(servers))};
        world_->inject(Pause{id, true});
        world_->after(100ms, [this, id] { world_->inject(Pause{id, false}); });
      }
    }
    expect_nobody_replaced();
  }

  void expect_calm_with_large_updates(ClusterConfig config, std::uint32_t bytes, Duration time) {
    WorldOptions options = with_users(6);
    options.workload.payload_bytes = bytes;
    begin(std::move(config), options);
    EXPECT_GE(latencies_in(time).size(), 12U);
    expect_calm();
  }

  // The light client has a single session in site 0. The heavy one has a key of its own, and sends
  // a wave of updates to all servers of that site in turn whenever the last wave has been executed.
  void expect_calm_under_throttle(ClusterConfig config, std::uint64_t wave, std::size_t bytes,
                                  Duration execution = Costs().execute) {
    WorldOptions options = with_users(1);
    options.workload.think = 20ms;
    options.costs.execute = execution;
    options.throttles = true;
    options.bad_clients = 1;
    begin_idle(std::move(config), options);
    SiteClients& light = world_->clients(0);
    light.start();
    run(1s);
    (void)take_probe_counts();
    wire::Update update;
    update.set_payload(Bytes(bytes, 'x'));
    std::uint64_t sent = 0;
    for (const Duration end = world_->now() + 30s; world_->now() < end; world_->run_for(20ms)) {
      if (updates() < sent + light.update_latencies().size()) continue;
      for (const std::uint64_t last = sent + wave; sent < last; ++sent) {
        give({0, static_cast<ServerIndex>(sent % 4)}, borrow_key(), sent, update);
      }
    }
    EXPECT_GT(take_probe_counts().at("heavy key is throttled"), 10U);
    RecordProperty("heavy_updates", std::to_string(sent));
    EXPECT_GE(sent, 10 * wave);
    expect_nobody_replaced();
  }
};

TEST_F(PaceIsCalm, WithSlowDisksInOneSite) {
  expect_calm_under_load(test_cluster(1, 4), with_slow_disks(), 8s, 5.51);
}

TEST_F(PaceIsCalm, WithSlowDisksInThreeSites) {
  expect_calm_under_load(test_cluster(3, 4), with_slow_disks(), 10s, 2.44);
}

TEST_F(PaceIsCalm, WhenAWholeSiteIsAwayForLessThanTheLinkTimeout) {
  begin(test_cluster(3, 4), with_users(3));
  for (int i = 0; i < 3; ++i) {
    for (const bool is_paused : {true, false}) {
      for (const ServerId id : world_->cluster().servers_of(2))
        world_->inject(Pause{id, is_paused});
      run(1500ms);
    }
  }
  EXPECT_EQ(replaced(), Holders{});
}

// A restarted server signs again what the absent site has not acknowledged, and nobody repeats the
// other shares for it.
TEST_F(PaceIsCalm, WhenFollowersRestartWhileASiteIsDown) {
  begin(test_cluster(3, 4), with_users(3));
  for (const ServerId id : world_->cluster().servers_of(2)) world_->inject(Crash{id});
  run(300ms);
  world_->stop_clients();
  for (const ServerId id : {ServerId{0, 2}, ServerId{0, 3}}) {
    run(500ms);
    world_->inject(Crash{id});
    world_->inject(Restart{id});
  }
  run(10s);
  EXPECT_EQ(replaced(), Holders{});
  EXPECT_EQ(status({0, 1}).local_view(), 0U);
}

// Only a forwarder combines shares, so its signing thread is the first to be saturated.
TEST_F(PaceIsCalm, WithSlowThresholdSignatures) {
  ClusterConfig config = test_cluster(3, 4);
  config.crypto.scheme = "rsa-shoup";
  begin(config, with_users(48));
  run(14s);
  expect_calm();
}

TEST_F(PaceIsCalm, WithTwelveServersOnTwoCores) {
  expect_calm_under_load(test_cluster(3, 4), on_two_cores(3), 6s, 7.52);
}

TEST_F(PaceIsCalm, WithTwelveServersOnTwoCoresForAMinute) {
  expect_calm_under_load(test_cluster(3, 4), on_two_cores(12), 60s, 6.07);
}

TEST_F(PaceIsCalm, WithAThousandClientsInOneSite) {
  expect_calm_under_load(test_cluster(1, 4), with_users(1000), 3s, 14.76);
}

TEST_F(PaceIsCalm, WithAThousandClientsInThreeSites) {
  expect_calm_under_load(test_cluster(3, 4), with_users(1000), 2s, 3.83);
}

TEST_F(PaceIsCalm, WithAThousandClientsOnTwoCores) {
  expect_calm_under_load(test_cluster(3, 4), on_two_cores(1000), 10s, 1.38);
}

TEST_F(PaceIsCalm, WithPausesInOneSite) { expect_calm_with_pauses(test_cluster(1, 4), 10s); }

TEST_F(PaceIsCalm, WithPausesInThreeSites) { expect_calm_with_pauses(test_cluster(3, 4), 15s); }

TEST_F(PaceIsCalm, WithLargeUpdatesInOneSite) {
  expect_calm_with_large_updates(test_cluster(1, 4), 400'000, 1s);
}

TEST_F(PaceIsCalm, WithLargeUpdatesInThreeSites) {
  expect_calm_with_large_updates(test_cluster(3, 4), 200'000, 10s);
}

TEST_F(PaceIsCalm, WhileALeaderThrottlesAHeavyClientInOneSite) {
  expect_calm_under_throttle(test_cluster(1, 4), 32, 100, 1ms);
}

TEST_F(PaceIsCalm, WhileALeaderThrottlesAHeavyClientInThreeSites) {
  expect_calm_under_throttle(test_cluster(3, 4), 64, 8000);
}

// Each wave keeps all servers of a receiving site busy at once, so they see messages arrive late.
TEST_F(PaceIsCalm, WhileSlowUpdatesKeepTheReceiversOfLinksBusy) {
  expect_calm_under_throttle(test_cluster(3, 4), 400, 100, 1ms);
}

TEST_F(PaceIsCalm, BesideSlanderingFollowers) {
  begin(test_cluster(3, 4));
  measure_baseline(400ms);
  corrupt(in_each_site(3), Slander());
  EXPECT_GE(ratio_in(4s), 0.9);
  expect_calm();
}

TEST_F(PaceIsCalm, BesideASlanderingFollowerWithSlowDisks) {
  begin(test_cluster(1, 4), with_slow_disks());
  run(500ms);
  measure_baseline(2s);
  corrupt({{0, 3}}, Slander());
  EXPECT_GE(ratio_in(6s), 0.9);
  expect_calm();
}

TEST_F(PaceIsCalm, BesideAFollowerThatKeepsLargeUpdatesFromTheLeader) {
  WorldOptions options = with_users(2);
  options.workload.think = 20ms;
  options.bad_clients = 1;
  begin_idle(test_cluster(1, 4), options);
  world_->clients(0).start();
  const crypto::Signer& key = borrow_key();
  wire::Update update;
  update.set_client(key.public_key());
  update.set_timestamp(1);
  update.set_payload(Bytes(64 << 10, 'x'));
  corrupt({{0, 3}}, [this, &key, update, next = Duration(0)](const Scene& scene, Parcel parcel,
                                                             std::vector<Parcel>& out) mutable {
    out.push_back(std::move(parcel));
    if (scene.now < next) return;
    next = scene.now + 1300ms;
    update.set_session(update.session() + 1);
    const wire::Domain domain = world_->corruption().seal_of(0).domain;
    wire::Forward forward;
    forward.add_updates(
        client::sign_update(domain, key, update.SerializeAsString()).SerializeAsString());
    for (const ServerIndex to : {1U, 2U}) {
      Parcel& hidden = out.emplace_back(Parcel{{0, to}, {}});
      hidden.message.kind = wire::KIND_FORWARD;
      hidden.message.body = forward.SerializeAsString();
    }
  });
  run(4s);
  expect_calm();
}

TEST_F(PaceIsCalm, WhileTheWindowsForBodiesGrowOnLongLinks) {
  ClusterConfig config = test_cluster(3, 3, LocalProtocol::kPaxos);
  config.topology.wide = {.latency = 300ms, .rate_bits_per_s = 100'000'000};
  WorldOptions options = with_users(6);
  options.workload.payload_bytes = 40'000;
  begin(config, options);
  run(6s);
  expect_nobody_replaced();
}

// Each new representative has new windows, so one replacement would cause the next.
TEST_F(PaceIsCalm, WhileTheWindowsForBodiesGrowUnderTheStewardProtocol) {
  ClusterConfig config = test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward);
  config.topology.wide.latency = 300ms;
  WorldOptions options = with_users(45);
  options.workload.payload_bytes = 2500;
  for (const std::uint32_t version : {8U, Rules::newest().number()}) {
    options.rules = version;
    begin(config, options);
    run(14s);
    expect_nobody_replaced();
  }
}

// A forwarder loses a whole window, as when its connections are reset.
TEST_F(PaceIsCalm, AfterAShortLossOnABusyLink) {
  ClusterConfig config = test_cluster(3, 3, LocalProtocol::kPaxos);
  config.topology.wide = {.latency = 100ms, .rate_bits_per_s = 20'000'000};
  WorldOptions options = with_users(36);
  options.workload.payload_bytes = 16'000;
  begin(config, options);
  run(1500ms);
  const Duration end = world_->now() + 300ms;
  world_->network().lose([this, end](ServerId from, ServerId to, const Bytes& /*frame*/) {
    return world_->now() < end && from == ServerId{0, 0} && to.site != 0;
  });
  run(4s);
  expect_nobody_replaced();
}

// Server 1 hears of each batch late, so it alone is impatient. Server 3 agrees with it in private.
TEST_F(PaceIsCalm, WhenAByzantineServerUrgesOneImpatientServerToLeave) {
  begin(test_cluster(1, 4), with_users(4));
  corrupt({{0, 3}}, [](const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) {
    if (parcel.to.server == 1) out.push_back(complaint_to(parcel.to));
    wire::PaceMessage message;
    const bool complains = parcel.message.kind == wire::KIND_PACE &&
                           message.ParseFromString(parcel.message.body) && message.has_impatient();
    if (!complains) out.push_back(std::move(parcel));
  });
  delay_messages([](ServerId /*from*/, ServerId to, const wire::Envelope& message) {
    return to.server == 1 && message.kind() == wire::KIND_AGREEMENT ? 150ms : 0ms;
  });
  const auto is_impatient = [this] { return highest_debt() >= config_.timeouts.view_change; };
  ASSERT_TRUE(run_until(is_impatient, 10s));
  run(500ms);
  expect_nobody_replaced();
}

}  // namespace
}  // namespace steward::sim
