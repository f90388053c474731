// Under the Steward protocol, a slow representative is replaced and a correct one is not
// (docs/protocols/pace.md#the-steward-protocol).
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "pace_case.h"
#include "service/request/kv.pb.h"
#include "sim/attacks/adversary.h"
#include "sim/testing/world_case.h"
#include "wire/hierarchy.pb.h"
#include "wire/pace.pb.h"

namespace steward::sim {
namespace {

using ParcelFilter = std::function<bool(ServerId from, const Parcel&)>;

class DelayingRepresentative final : public Strategy {
 public:
  DelayingRepresentative(ParcelFilter filter, Duration delay)
      : filter_(std::move(filter)), delay_(delay) {}
  std::string name() const override { return "delaying representative"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    if (parcel.to != scene.self && filter_(scene.self, parcel)) parcel.delay += delay_;
    out.push_back(std::move(parcel));
  }

 private:
  ParcelFilter filter_;
  Duration delay_;
};

// It sends a complaint in place of every echo and answer, within its site and to the others.
class ComplainingFollower final : public Strategy {
 public:
  std::string name() const override { return "complaining follower"; }
  void send(const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) override {
    if (parcel.message.kind == wire::KIND_PACE) {
      wire::PaceMessage message;
      message.mutable_impatient()->set_agrees(true);
      parcel.message.body = message.SerializeAsString();
    }
    out.push_back(std::move(parcel));
  }
};

class StewardPace : public WorldCase {
 protected:
  using Views = std::vector<View>;
  // Six clients execute this many updates in a second when nobody is slow.
  static constexpr double kUsualRate = 56;

  static bool is_pre_prepare(ServerId /*from*/, const Parcel& parcel) {
    wire::hierarchy::ServerMessage body;
    return parcel.message.kind == wire::KIND_HIERARCHY &&
           body.ParseFromString(parcel.message.body) && body.has_pre_prepare();
  }
  static bool leaves_site(ServerId from, const Parcel& parcel) {
    return parcel.message.kind == wire::KIND_SITE_WORD && parcel.to.site != from.site;
  }
  static bool stays_in_site(ServerId from, const Parcel& parcel) {
    return parcel.message.kind == wire::KIND_SITE_WORD && parcel.to.site == from.site;
  }

  void begin(WorldOptions options = {}, std::uint32_t users = 2) {
    config_ = test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward);
    options.workload.users = users;
    options.workload.read_percent = 0;
    world_ = *World::make(config_, options);
    world_->run_for(1s);
    world_->start_clients();
  }
  void delay(const std::vector<ServerId>& servers, const ParcelFilter& filter, Duration time) {
    world_->corrupt(servers, std::make_unique<DelayingRepresentative>(filter, time));
  }
  double share_of_usual_rate_after(Duration time) {
    world_->run_for(time);
    const std::uint64_t before = updates();
    world_->run_for(2s);
    return static_cast<double>(updates() - before) / 2 / kUsualRate;
  }
  Views views() {
    Views all;
    for (SiteId site = 0; site < 3; ++site) all.push_back(status({site, 1}).local_view());
    return all;
  }

  void TearDown() override { EXPECT_EQ(status({0, 1}).wide_view(), 0U); }
};

TEST_F(StewardPace, ALeaderThatIsSlowForEverybodyGoesAlone) {
  begin();
  delay({{0, 0}}, is_pre_prepare, 300ms);
  EXPECT_GT(share_of_usual_rate_after(5s), 0.9);
  EXPECT_EQ(views(), (Views{1, 0, 0}));
  const wire::PaceStatus pace = status({0, 1}).pace();
  ASSERT_EQ(pace.replaced_size(), 1);
  EXPECT_EQ(pace.replaced(0).role(), wire::ROLE_LEADER);
  EXPECT_EQ(pace.replaced(0).server(), 0U);
}

TEST_F(StewardPace, ALeaderThatIsSlowForOtherSitesGoesAfterTheyHaveTriedTwo) {
  begin();
  delay({{0, 0}}, leaves_site, 150ms);
  EXPECT_GT(share_of_usual_rate_after(8s), 0.9);
  EXPECT_EQ(views(), (Views{1, 2, 2}));
}

TEST_F(StewardPace, RepresentativesThatDelayOnlyTheLeaderSiteAreReplaced) {
  begin();
  delay({{1, 0}, {2, 0}}, leaves_site, 300ms);
  EXPECT_GT(share_of_usual_rate_after(5s), 0.9);
  EXPECT_EQ(views(), (Views{0, 1, 1}));
}

TEST_F(StewardPace, ARepresentativeThatDeliversNoRareUpdatesIsReplaced) {
  WorldOptions options;
  options.workload.think = 5s;
  begin(options, 1);
  delay({{1, 0}}, stays_in_site, 1000s);
  world_->run_for(40s);
  EXPECT_EQ(views(), (Views{0, 1, 0}));
}

TEST_F(StewardPace, ALeaderWithinItsAllowanceLeavesHalfOfTheThroughput) {
  begin();
  delay({{0, 0}}, is_pre_prepare, 35ms);
  EXPECT_GT(share_of_usual_rate_after(3s), 0.5);
  EXPECT_EQ(views(), (Views{0, 0, 0}));
}

TEST_F(StewardPace, SlowDisksEverywhereReplaceNobody) {
  WorldOptions options;
  options.disk.sync = 30ms;
  begin(options);
  EXPECT_GT(share_of_usual_rate_after(6s), 0.1);
  EXPECT_EQ(views(), (Views{0, 0, 0}));
}

// Two seconds of updates wait for the leader site's links, so all of them are late.
TEST_F(StewardPace, AnOverloadOfSlowLinksReplacesNobody) {
  config_ = test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward);
  config_.topology.wide.rate_bits_per_s = 2'000'000;
  config_.timeouts = {};
  config_.ordering = {};
  WorldOptions options;
  options.workload.users = 32;  // They never start, but leave room for these writes.
  world_ = *World::make(config_, options);
  world_->run_for(1s);
  kv::Request request;
  kv::Command& command = *request.add_commands();
  for (const Bytes& word : {Bytes("SET"), Bytes("key"), Bytes(16'000, 'v')}) command.add_args(word);
  int answered = 0;
  const std::function<void()> write = [&] {
    world_->clients(0).submit(request.SerializeAsString(), [&](const Result<Bytes>& /*result*/) {
      ++answered;
      world_->after(0ms, write);
    });
  };
  for (std::uint32_t i = 0; i < options.workload.users; ++i) write();
  world_->run_for(30s);
  EXPECT_EQ(views(), (Views{0, 0, 0}));
  EXPECT_GT(answered, 300);  // A link carries about 460.
}

TEST_F(StewardPace, ComplainingFollowersReplaceNobody) {
  begin();
  world_->corrupt({{0, 3}, {1, 3}, {2, 3}}, std::make_unique<ComplainingFollower>());
  EXPECT_GT(share_of_usual_rate_after(2s), 0.9);
  EXPECT_EQ(views(), (Views{0, 0, 0}));
}

TEST_F(StewardPace, ASiteThatWasCutOffCostsTheOthersNoRepresentative) {
  begin();
  world_->run_for(1s);
  world_->inject(CutSite{2, true});
  world_->run_for(7s);
  world_->inject(CutSite{2, false});
  world_->run_for(4s);
  EXPECT_EQ(status({0, 1}).local_view(), 0U);
  EXPECT_EQ(status({1, 1}).local_view(), 0U);
}

using StewardPaceWithABadClient = PaceCase;

// Follower 1.3 keeps showing a session's second update, and submits the first only after the leader
// has ordered the second out of turn.
TEST_F(StewardPaceWithABadClient, AnUpdateThatIsShownAgainIsForwardedAgain) {
  WorldOptions options = with_users(3);
  options.bad_clients = 1;
  begin_idle(test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward), options);
  const crypto::Signer& key = borrow_key();
  const ServerId faulty{1, 3};
  wire::Envelope forward;
  delay_messages([&](ServerId from, ServerId /*to*/, const wire::Envelope& message) {
    if (from == faulty && message.kind() == wire::KIND_FORWARD) forward = message;
    return Duration(0);
  });
  give(faulty, key, 0, {});
  run(500ms);
  for (std::uint64_t session = 1; session <= 8; ++session) {
    wire::Update second;
    second.set_client(key.public_key());
    second.set_session((1ULL << 50) + session);
    second.set_timestamp(2);
    const wire::Domain& domain = world_->corruption().seal_of(0).domain;
    wire::Forward shown;
    shown.set_overdue(true);
    shown.add_updates(
        client::sign_update(domain, key, second.SerializeAsString()).SerializeAsString());
    forward.set_body(shown.SerializeAsString());
    const auto frame = std::make_shared<const Bytes>(forward.SerializeAsString());
    for (int repeat = 0; repeat < 75; ++repeat) {
      for (ServerIndex to = 0; to < 3; ++to) world_->network().send(faulty, {1, to}, frame);
      world_->run_for(2ms);
    }
    give(faulty, key, session, {});
    run(600ms);
  }
  expect_calm();
}

}  // namespace
}  // namespace steward::sim
