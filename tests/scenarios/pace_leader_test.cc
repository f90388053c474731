// A local leader keeps its role only at about the speed of a correct one
// (docs/protocols/pace.md#the-local-leader).
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "pace_case.h"
#include "wire/limits.h"

namespace steward::sim {
namespace {

// The leader keeps all updates from its own protocol, and lets only the oldest eight through at a
// time. Whoever times only the head of each queue finds it punctual.
class EightAtATime final : public Strategy {
 public:
  // `world` owns this strategy, and has corrupted server 0 of site 0 with it.
  explicit EightAtATime(World& world) : world_(world) { release(); }
  std::string name() const override { return "order eight updates at a time"; }

  Frame receive(const Scene& /*scene*/, ServerId /*from*/, Frame frame) override {
    if (!leads_ || frame == released_) return frame;
    return thinned<wire::Forward>(frame, wire::KIND_FORWARD, [this](const wire::Forward& forward) {
      for (const Bytes& update : forward.updates()) hold(update);
      return false;
    });
  }

  Frame receive_from_client(const Scene& /*scene*/, const Bytes& /*client*/, Frame frame) override {
    wire::ClientMessage message;
    if (!leads_ || !message.ParseFromString(*frame) || !message.has_update()) return frame;
    hold(message.update().SerializeAsString());
    return nullptr;
  }

 private:
  void hold(const Bytes& update) {
    if (seen_.insert(update).second) held_.push_back(update);
  }

  void release() {
    Machine& leader = world_.machine({0, 0});
    leads_ = leader.server().status().local_view() == 0;
    wire::Forward forward;
    for (; !held_.empty() && forward.updates_size() < 8; held_.pop_front()) {
      forward.add_updates(held_.front());
    }
    wire::Envelope envelope;
    envelope.set_kind(wire::KIND_FORWARD);
    envelope.set_server(1);
    envelope.set_body(forward.SerializeAsString());
    released_ = std::make_shared<const Bytes>(envelope.SerializeAsString());
    if (forward.updates_size() > 0) leader.receive({0, 1}, released_);
    if (leads_ || !held_.empty()) world_.after(8ms, [this] { release(); });
  }

  World& world_;
  bool leads_ = true;
  std::set<Bytes> seen_;
  std::deque<Bytes> held_;
  Frame released_;
};

// The leader fills each batch up with events that it has proposed before.
class PadWithOldEvents final : public Strategy {
 public:
  std::string name() const override { return "pad batches with old events"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    auto body = agreement_in(parcel.message);
    if (body && body->has_pre_prepare() && parcel.message.attachment) {
      wire::BatchPtr& batch = padded_[body->pre_prepare().sequence()];
      if (!batch) batch = pad(parcel.message.attachment->items, scene.config);
      body->mutable_pre_prepare()->set_digest(batch->digest.str());
      parcel.message.attachment = batch;
      put_agreement(*body, parcel.message);
    }
    out.push_back(std::move(parcel));
  }

 private:
  wire::BatchPtr pad(const std::vector<Bytes>& fresh, const ClusterConfig& config) {
    std::vector<Bytes> items = fresh;
    std::size_t bytes = 0;
    for (const Bytes& item : items) bytes += item.size();
    for (const Bytes& item : old_) {
      bytes += item.size();
      if (bytes > config.ordering.max_batch_bytes * 3 / 4) break;
      items.push_back(item);
    }
    old_.insert(old_.end(), fresh.begin(), fresh.end());
    return wire::make_batch(std::move(items));
  }

  std::vector<Bytes> old_;
  std::map<Sequence, wire::BatchPtr> padded_;
};

// Returns a full message of updates that must each be verified, but whose timestamp is used up.
// Servers verify an update only once, so two messages of one moment are the parts 0 and 1.
Parcel junk_for(ServerId to, World& world, std::size_t part = 0) {
  const crypto::Signer& key = *world.keys().clients.front();
  const wire::Domain domain = world.corruption().seal_of(0).domain;
  wire::Update update;
  update.set_client(key.public_key());
  update.set_session(1);
  update.set_timestamp(1);
  wire::Forward forward;
  for (std::size_t i = 0; i < limits::kMaxForwardUpdates; ++i) {
    update.set_payload(std::to_string(world.now().count()) + "." + std::to_string(2 * i + part));
    forward.add_updates(
        client::sign_update(domain, key, update.SerializeAsString()).SerializeAsString());
  }
  Parcel junk{to, {}, 20ms};
  junk.message.kind = wire::KIND_FORWARD;
  junk.message.body = forward.SerializeAsString();
  return junk;
}

class PaceOfLeaders : public PaceCase {
 protected:
  void begin_in_three_sites() {
    begin(test_cluster(3, 4));
    measure_baseline(400ms);
  }

  void begin_in_one_site(LocalProtocol protocol = LocalProtocol::kPbft, std::uint32_t users = 12) {
    begin(test_cluster(1, protocol == LocalProtocol::kPbft ? 4 : 3, protocol), with_users(users));
    if (users > 100) run(500ms);
    measure_baseline(users > 100 ? 600ms : 100ms);
  }

  // The throughput returns within ten seconds, and nobody else loses a role.
  void expect_first_leaders_replaced(Duration settling = 400ms, Duration measured = 400ms) {
    run_until_replaced(first_leaders(), 10s - settling);
    run(settling);
    EXPECT_GE(ratio_in(measured), 0.9);
    EXPECT_EQ(replaced(), first_leaders());
  }

  // Server 0 proposes on time to just enough followers, so that a proposal is always in flight.
  void delay_commits(Duration delay) {
    corrupt(in_each_site(0), [delay](const Scene&, Parcel parcel, std::vector<Parcel>& out) {
      const auto body = agreement_in(parcel.message);
      const bool leads = body && ((body->has_pre_prepare() && parcel.to.server == 3) ||
                                  body->has_commit() || body->has_committed());
      if (leads) parcel.delay += delay;
      out.push_back(std::move(parcel));
    });
  }

  void expect_no_client_to_repeat(ClusterConfig config) {
    // Users that pause drift apart, so that every proposal holds updates that only the leader has.
    WorldOptions options = with_users(48);
    options.workload.think = 130ms;
    begin(std::move(config), options);
    slow_down_first_leaders(200ms);
    run_until_replaced(first_leaders(), 10s);
    run(400ms);
    world_->stop_clients();
    ASSERT_TRUE(world_->settle(10s));
    EXPECT_EQ(replaced(), first_leaders());
    for (const auto& clients : world_->client_pool().all_clients()) {
      EXPECT_LT(std::ranges::max(clients->update_latencies()) / 1ms,
                config_.timeouts.client_retry / 1ms);
    }
  }
};

// The parameter is the delay in milliseconds.
class PaceOfDelayedProposals : public PaceCase, public testing::WithParamInterface<int> {
 protected:
  static Duration delay() { return GetParam() * 1ms; }
};

// The leaders may stay or go. The worst delay is the one just within the allowance.
TEST_P(PaceOfDelayedProposals, LeavesThreeSitesMostOfTheirThroughput) {
  begin(test_cluster(3, 4));
  measure_baseline(400ms);
  slow_down_first_leaders(delay());
  run_until_replaced(first_leaders(), 10s);
  run(2 * delay());
  EXPECT_GE(ratio_in(1s), 0.6);
  EXPECT_TRUE(std::ranges::includes(first_leaders(), replaced()));
}

INSTANTIATE_TEST_SUITE_P(PaceEdge, PaceOfDelayedProposals, testing::Values(18),
                         testing::PrintToStringParamName());
INSTANTIATE_TEST_SUITE_P(PaceSweep, PaceOfDelayedProposals,
                         testing::Values(5, 10, 14, 16, 20, 22, 25, 30, 40, 100, 1000, 1900),
                         testing::PrintToStringParamName());

TEST_F(PaceOfLeaders, ThatDelayTheirProposalsEndsTheirRole) {
  begin_in_three_sites();
  slow_down_first_leaders(100ms);
  expect_first_leaders_replaced();
}

TEST_F(PaceOfLeaders, ThatKeepAProposalInFlightEndsTheirRole) {
  begin_in_three_sites();
  delay_commits(1800ms);
  expect_first_leaders_replaced();
}

// The updates that only the old leader has received wait until their clients repeat them.
TEST_F(PaceOfLeaders, CountsMoreThanTheOldestEightUpdates) {
  begin_in_one_site(LocalProtocol::kPbft, 1000);
  world_->corrupt({{0, 0}}, StrategyPtr(std::make_unique<EightAtATime>(*world_)));
  run_until_replaced(first_leaders(), 2 * config_.timeouts.view_change);
  EXPECT_EQ(replaced(), first_leaders());
  expect_first_leaders_replaced(config_.timeouts.client_retry + 200ms, 600ms);
}

TEST_F(PaceOfLeaders, DoesNotCountPaddingAsLoad) {
  begin_in_one_site(LocalProtocol::kPbft, 1000);
  std::vector<StrategyPtr> strategies;
  strategies.push_back(std::make_unique<EightAtATime>(*world_));
  strategies.push_back(std::make_unique<PadWithOldEvents>());
  world_->corrupt({{0, 0}}, std::move(strategies));
  expect_first_leaders_replaced(config_.timeouts.client_retry + 200ms, 600ms);
}

// The leader has no excuse once the other followers have shown it the same updates.
TEST_F(PaceOfLeaders, BoundsTheWaitOfUpdatesThatOneFollowerHas) {
  begin(test_cluster(1, 4));
  const Duration usual = std::ranges::max(latencies_in(100ms));
  cover_up({{0, 0}});
  delay_messages([](ServerId from, ServerId to, const wire::Envelope& message) {
    const bool is_meant = from.server == 2 && to.server == 0;
    return is_meant && message.kind() == wire::KIND_FORWARD ? 500ms : 0ms;
  });
  const Duration longest = std::ranges::max(latencies_in(1s));
  EXPECT_GT(longest / 1ms, (usual + 7 * kFastBeat) / 1ms) << "the attack has no effect";
  EXPECT_LE(longest / 1ms, 24 * kFastBeat / 1ms);
  expect_calm();
}

TEST_F(PaceOfLeaders, ThatIgnoreOneSessionEndsTheirRoleAfterOneBudget) {
  begin_in_one_site(LocalProtocol::kPbft, 4);
  world_->corrupt({{0, 0}}, censor_client(world_->clients(0).public_key(), 1));
  run_until_replaced(first_leaders(), config_.timeouts.view_change * 5 / 4);
  EXPECT_EQ(replaced(), first_leaders());
}

// Each burst keeps the followers busy for an eighth of a second, and an echo waits behind it.
TEST_F(PaceOfLeaders, IsNotRelaxedByBurstsOfJunk) {
  begin_in_one_site();
  const Duration busy = world_->machine({0, 1}).usage().busy;
  std::map<ServerId, Duration> next_burst;
  corrupt({{0, 0}},
          [this, next_burst](const Scene& scene, Parcel parcel, std::vector<Parcel>& out) mutable {
            const auto body = agreement_in(parcel.message);
            if (!body || !body->has_pre_prepare()) return out.push_back(std::move(parcel));
            parcel.delay = 100ms;
            out.push_back(parcel);
            if (scene.now < next_burst[parcel.to]) return;
            next_burst[parcel.to] = scene.now + 800ms;
            for (const std::size_t part : {0U, 1U})
              out.push_back(junk_for(parcel.to, *world_, part));
          });
  run(1600ms);
  EXPECT_GT((world_->machine({0, 1}).usage().busy - busy) / 1ms, 200) << "the junk has no effect";
  expect_first_leaders_replaced(200ms, 200ms);
}

// The leader answers no echo, so each one needs the follower that is busy when a batch is ordered.
TEST_F(PaceOfLeaders, IsNotRelaxedByJunkThatComesWithEachBatch) {
  begin_in_one_site(LocalProtocol::kPbft, 2);
  corrupt({{0, 0}}, [this](const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) {
    if (parcel.message.kind == wire::KIND_PACE) return;
    const auto body = agreement_in(parcel.message);
    if (body && body->has_pre_prepare()) parcel.delay = 400ms;
    if (parcel.delay > 0ms && parcel.to.server == 3) {
      out.push_back(junk_for(parcel.to, *world_));
      out.back().delay = parcel.delay - 5ms;
    }
    out.push_back(std::move(parcel));
  });
  run_until_replaced(first_leaders(), 10s);
  EXPECT_EQ(replaced(), first_leaders());
}

// Two followers commit on time, but a signature needs the share of the third or of the leader.
TEST_F(PaceOfLeaders, EndsTheRoleOfALeaderThatStarvesASignerAndWithholdsItsShares) {
  begin(test_cluster(3, 4));
  measure_baseline(500ms);
  cover_up({{0, 0}});
  delay_messages([](ServerId from, ServerId to, const wire::Envelope& message) {
    const bool is_late = message.kind() == wire::KIND_SHARE ||
                         (message.kind() == wire::KIND_AGREEMENT && to.server == 3);
    return from == ServerId{0, 0} && is_late ? 400ms : 0ms;
  });
  run_until_replaced({"leader 0.0"}, 8s);
  EXPECT_TRUE(replaced().contains("leader 0.0"));
  run(3s);
  EXPECT_GE(ratio_in(1s), 0.9);
}

TEST_F(PaceOfLeaders, IsNotRelaxedByUpdatesThatTakeLongToExecute) {
  WorldOptions options = with_users(4);
  options.costs.execute = 20ms;
  begin(test_cluster(1, 4), options);
  run(1s);
  slow_down_first_leaders(380ms);
  run_until_replaced(first_leaders(), 10s);
  EXPECT_EQ(replaced(), first_leaders());
}

TEST_F(PaceOfLeaders, IsStrictAgainWhenAnOverloadEnds) {
  begin_in_one_site();
  for (const auto& [id, machine] : world_->machines()) world_->inject(SlowCpu{id, 100});
  slow_down_first_leaders(100ms);
  run(10s);
  expect_nobody_replaced();
  for (const auto& [id, machine] : world_->machines()) world_->inject(SlowCpu{id, 1});
  expect_first_leaders_replaced(200ms, 200ms);
}

// While all leaders are slow, the budget grows to its cap. The allowance must not grow with it.
TEST_F(PaceOfLeaders, GivesAnAttackerOnlyOneBudgetAfterAllLeadersWereSlow) {
  constexpr Duration kDelay = 450ms;
  constexpr View kAfterFourRotations = 16;
  begin_in_one_site(LocalProtocol::kPbft, 4);
  delay_messages([kDelay](ServerId, ServerId, const wire::Envelope& message) {
    return is_proposal(message) ? kDelay : Duration(0);
  });
  const auto view = [this] { return status({0, 1}).local_view(); };
  ASSERT_TRUE(run_until([&] { return view() == kAfterFourRotations; }, 200s));
  run(1s);
  const Duration cap = config_.timeouts.view_change_cap;
  ASSERT_EQ(Duration(status({0, 1}).pace().debts(0).budget_us()), cap);
  slow_down_first_leaders(kDelay);
  // Only the part of each delay that is beyond the allowance uses up the budget.
  const Duration limit = cap * (kDelay / 1ms) / ((kDelay - 16 * kFastBeat) / 1ms);
  EXPECT_TRUE(run_until([&] { return view() > kAfterFourRotations; }, limit));
  run(2 * kDelay);
  EXPECT_GE(ratio_in(200ms), 0.9);
}

TEST_F(PaceOfLeaders, EndsTheRoleOfAPaxosLeaderWithASlowDisk) {
  begin_in_one_site(LocalProtocol::kPaxos);
  world_->inject(SlowDisk{{0, 0}, 300});
  expect_first_leaders_replaced(200ms, 200ms);
}

TEST_F(PaceOfLeaders, EndsTheRoleOfATrustedLeaderWithASlowDisk) {
  begin_in_one_site(LocalProtocol::kTrusted);
  world_->inject(SlowDisk{{0, 0}, 300});
  run_until_replaced(first_leaders(), 10s);
  run(200ms);
  // Any change of leader costs these users a fifth of their rate, even with healthy disks.
  EXPECT_GE(ratio_in(200ms), 0.6);
  EXPECT_EQ(replaced(), first_leaders());
}

TEST_F(PaceOfLeaders, MakesNoClientOfAPbftSiteRepeatAnUpdate) {
  expect_no_client_to_repeat(test_cluster(1, 4));
}

TEST_F(PaceOfLeaders, MakesNoClientOfAPaxosSiteRepeatAnUpdate) {
  expect_no_client_to_repeat(test_cluster(1, 3, LocalProtocol::kPaxos));
}

TEST_F(PaceOfLeaders, MakesNoClientOfThreeSitesRepeatAnUpdate) {
  expect_no_client_to_repeat(test_cluster(3, 4));
}

}  // namespace
}  // namespace steward::sim
