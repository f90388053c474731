// A server without a key share gets one again, and no faulty server can prevent that for good.
#include <gtest/gtest.h>

#include "crypto/ideal.h"
#include "sim/attacks/attacks.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

// Deals a wrong subshare to server 1 in every renewal.
class WrongsServerOne final : public Strategy {
 public:
  std::string name() const override { return "wrong server 1"; }

  void send(const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) override {
    wire::RefreshMessage message;
    if (parcel.message.kind == wire::KIND_REFRESH && message.ParseFromString(parcel.message.body) &&
        message.has_deal()) {
      const std::string entropy = std::to_string(message.deal().share_epoch());
      message.mutable_deal()->set_deal(crypto::ideal_deal(entropy, 4, {1}));
      parcel.message.body = message.SerializeAsString();
    }
    out.push_back(std::move(parcel));
  }
};

// Follows its request for a share with one request after another, each with a new key.
class AsksAgainAndAgain final : public Strategy {
 public:
  std::string name() const override { return "ask again and again"; }

  void send(const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) override {
    wire::RefreshMessage message;
    wire::RecoveryMessage step;
    const bool asks = parcel.message.kind == wire::KIND_REFRESH &&
                      message.ParseFromString(parcel.message.body) &&
                      step.ParseFromString(message.recovery()) && step.has_request();
    for (int i = 1; asks && i <= 1000; ++i) {
      step.set_request(crypto::sha256(std::to_string(i)).str());
      message.set_recovery(step.SerializeAsString());
      Parcel& again = out.emplace_back(parcel);
      again.message.body = message.SerializeAsString();
      again.delay = i * 10ms;
    }
    out.push_back(std::move(parcel));
  }
};

class LostShare : public WorldCase {
 protected:
  static ClusterConfig bls_cluster(std::size_t sites, Duration interval) {
    ClusterConfig config = test_cluster(sites, 4);
    config.crypto.scheme = "bls12-381";
    config.crypto.refresh_interval = interval;
    config.timeouts.link = 1s;
    return config;
  }

  void lose_share(ServerId id) {
    world_->inject(Crash{id});
    world_->machine(id).lose_share();
    world_->inject(Restart{id});
  }

  bool has_share(ServerId id) { return status(id).own_share_epoch() == status(id).share_epoch(); }

  std::uint64_t counted(ServerId id, const std::string& part) {
    std::uint64_t total = 0;
    const wire::StatusReply reply = status(id);
    for (const wire::Counter& counter : reply.counters()) {
      if (counter.name().find(part) != std::string::npos) total += counter.value();
    }
    return total;
  }
};

// Two sites need each other, so updates show that the recovered share signs.
TEST_F(LostShare, IsRecoveredAndSigns) {
  for (const Crypto crypto : {Crypto::kIdeal, Crypto::kReal}) {
    WorldOptions options;
    options.crypto = crypto;
    options.workload.users = 1;
    options.workload.think = 1s;
    world_ = *World::make(bls_cluster(2, 3s), options);
    world_->start_clients();
    world_->run_for(4s);
    lose_share({1, 2});
    world_->run_for(1s);
    EXPECT_EQ(status({1, 2}).own_share_epoch(), 1U);
    world_->inject(Crash{{1, 3}});
    expect_live(1s, 1);
  }
}

TEST_F(LostShare, IsRecoveredInAnIdleSiteOnceAQuorumOfOthersRuns) {
  make(bls_cluster(1, 0s), 0);
  world_->run_for(1s);
  world_->inject(Crash{{0, 3}});
  lose_share({0, 2});
  world_->run_for(10s);
  EXPECT_FALSE(has_share({0, 2}));
  world_->inject(Restart{{0, 3}});
  world_->run_for(10s);
  EXPECT_TRUE(has_share({0, 2}));
  EXPECT_EQ(status({0, 2}).local_view(), 0U);
}

TEST_F(LostShare, ALeaderThatIgnoresTheRequestIsReplaced) {
  make(bls_cluster(1, 0s), 1, 100ms);
  world_->corrupt({{0, 0}}, censor_in_turn(EventKind::kRenewals, 1000s));
  world_->run_for(1s);
  lose_share({0, 2});
  world_->run_for(20s);
  EXPECT_GT(status({0, 2}).local_view(), 0U);
  // That leader hears no renewal messages, but it executes the batches that hold them.
  EXPECT_TRUE(has_share({0, 2}));
}

TEST_F(LostShare, RepeatedRequestsAreNeitherOrderedNorAllChecked) {
  make(bls_cluster(1, 0s), 0);
  world_->corrupt({{0, 2}}, std::make_unique<AsksAgainAndAgain>());
  world_->run_for(1s);
  const std::uint64_t before = status({0, 3}).local_committed();
  lose_share({0, 2});
  world_->run_for(15s);
  EXPECT_TRUE(has_share({0, 2}));
  EXPECT_LE(status({0, 3}).local_committed(), before + 12);
  EXPECT_LE(counted({0, 0}, "of no use now"), 100U);
  EXPECT_GE(counted({0, 0}, "too many of no use"), 800U);
}

// The faulty leader completes every renewal while server 1 is away, and stops when it returns.
TEST_F(LostShare, RenewalsDoNotMakeASiteDependOnAFaultyServer) {
  make(bls_cluster(2, 1s), 1, 500ms);
  world_->corrupt({{0, 0}}, std::make_unique<WrongsServerOne>());
  world_->inject(Crash{{0, 1}});
  world_->run_for(90s);
  EXPECT_EQ(status({0, 3}).refresh_phase(), "paused");
  const std::uint64_t paused_at = status({0, 3}).share_epoch();
  world_->inject(Crash{{0, 0}});
  world_->inject(Restart{{0, 1}});
  expect_live(40s, 3);
  EXPECT_GT(status({0, 1}).own_renewed_epoch(), paused_at);
}

}  // namespace
}  // namespace steward::sim
