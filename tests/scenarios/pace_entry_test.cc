// A gateway leaves a server that delays its updates (docs/protocols/pace.md#the-entry-server).
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "service/request/kv.pb.h"
#include "sim/attacks/attacks.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class DelaysEnteringUpdates final : public Strategy {
 public:
  explicit DelaysEnteringUpdates(Duration delay) : delay_(delay) {}
  std::string name() const override { return "delays-entering-updates"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    if (parcel.to != scene.self && parcel.message.kind == wire::KIND_FORWARD)
      parcel.delay += delay_;
    out.push_back(std::move(parcel));
  }

 private:
  const Duration delay_;
};

// Connections share updates, and so sessions, as they do behind a gateway: a request leaves at
// once if no update is under way, and otherwise with all that arrive within 2 ms.
class PaceOfEntry : public WorldCase {
 protected:
  static constexpr std::uint32_t kConnections = 12;
  static constexpr SiteId kSite = 1;

  void begin(ClusterConfig config) {
    config_ = std::move(config);
    WorldOptions options;
    options.workload.users = kConnections;  // They never start, but make room for the requests.
    world_ = *World::make(config_, options);
    world_->run_for(1s);
    for (std::uint32_t i = 0; i < kConnections; ++i) request();
    world_->run_for(1s);
  }

  void request() {
    if (++gathered_ > 1) return;
    if (under_way_ == 0) return send_gathered();
    world_->after(2ms, [this] { send_gathered(); });
  }

  void send_gathered() {
    kv::Request update;
    kv::Command& command = *update.add_commands();
    command.add_args("SET");
    command.add_args("key");
    command.add_args(std::to_string(++sent_));
    ++under_way_;
    gateway().submit(update.SerializeAsString(),
                     [this, requests = std::exchange(gathered_, 0)](const Result<Bytes>& result) {
                       EXPECT_TRUE(result);
                       --under_way_;
                       answered_ += requests;
                       for (std::uint32_t i = 0; i < requests; ++i) request();
                     });
  }

  SiteClients& gateway() { return world_->client_pool().clients(kSite); }
  bool is_avoided(ServerIndex server) {
    return gateway().client().finds_slow(server, world_->now());
  }

  double rate_in(Duration time) {
    answered_ = 0;
    world_->run_for(time);
    return answered_ / to_ms(time);
  }

  void expect_recovery(ServerId attacker, Duration delay) {
    const double undisturbed = rate_in(3s);
    for (ServerIndex server = 0; server < 4; ++server) EXPECT_FALSE(is_avoided(server));
    world_->corrupt({attacker}, std::make_unique<DelaysEnteringUpdates>(delay));
    world_->run_for(10s);
    const double ratio = rate_in(8s) / undisturbed;
    RecordProperty("ratio", std::to_string(ratio));
    EXPECT_GE(ratio, 0.9);
    for (ServerIndex server = 0; server < 4; ++server) {
      EXPECT_TRUE(server == attacker.server || !is_avoided(server)) << server;
    }
    EXPECT_EQ(status({kSite, 0}).wide_view(), 0U);
  }

  std::uint32_t gathered_ = 0;
  std::uint32_t under_way_ = 0;
  std::uint32_t answered_ = 0;
  std::uint64_t sent_ = 0;
};

class PaceOfEntryAtDelay : public PaceOfEntry, public testing::WithParamInterface<int> {};

TEST_P(PaceOfEntryAtDelay, AGatewayKeepsItsThroughput) {
  begin(test_cluster(3, 4));
  expect_recovery({kSite, 1}, 1ms * GetParam());
}

INSTANTIATE_TEST_SUITE_P(Milliseconds, PaceOfEntryAtDelay, testing::Values(10, 40, 300, 1800),
                         testing::PrintToStringParamName());

TEST_F(PaceOfEntry, AGatewayAvoidsTheServerThatForwardsToASlowReceiver) {
  begin(test_cluster(3, 4));
  expect_recovery({0, 1}, 1800ms);
  EXPECT_TRUE(is_avoided(1));
}

TEST_F(PaceOfEntry, ASlowServerDeposesNoLeaderSite) {
  ClusterConfig config = test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft);
  config.cross_site_answers = true;
  begin(config);
  expect_recovery({kSite, 1}, 1500ms);  // With more, the update would take T0 and count as lost.
  EXPECT_TRUE(is_avoided(1));
}

}  // namespace
}  // namespace steward::sim
