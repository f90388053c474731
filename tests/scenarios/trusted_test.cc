// Sites with trusted nodes while their executors misbehave, lag or fail.
#include "server/trusted/pace.h"
#include "service/request/kv.pb.h"
#include "sim/testing/violations.h"
#include "trusted_case.h"

namespace steward::sim {
namespace {

class TrustedSite : public TrustedCase {
 protected:
  static std::vector<StrategyPtr> all_of(std::initializer_list<StrategyPtr (*)()> makers) {
    std::vector<StrategyPtr> strategies;
    for (const auto make : makers) strategies.push_back(make());
    return strategies;
  }

  static WorldOptions readers_and_writers() {
    WorldOptions options;
    options.workload.users = 8;
    options.workload.think = 2ms;
    options.workload.read_percent = 50;
    options.workload.as_gateway = true;
    return options;
  }

  Duration slowest_read(SiteId site, std::size_t from) {
    const std::vector<Duration>& all = world_->clients(site).read_latencies();
    EXPECT_GT(all.size(), from + 100);
    return summarize({all.begin() + static_cast<std::ptrdiff_t>(from), all.end()}).max;
  }

  // Whether a client of the site gets the answer to a read within a second.
  bool reads(SiteId site) {
    const auto answered = std::make_shared<bool>(false);
    kv::Request request;
    request.add_commands()->add_args("DBSIZE");
    world_->clients(site).query(
        request.SerializeAsString(),
        [answered](const Result<Bytes>& result) { *answered = result.ok(); });
    return wait(1s, [&] { return *answered; });
  }
};

TEST_F(TrustedSite, RefusesAnExecutorThatSpeaksAsATrustedNode) {
  make(trusted(3), 3);
  world_->corrupt({{0, 3}}, all_of({speak_as_node, forge_deliveries}));
  expect_answers(0);
  expect_live(0s, 100);
  EXPECT_GT(world_->machine({0, 0}).refused().at("a message that an executor may not send"), 0U);
  EXPECT_GT(world_->machine({0, 4}).refused().at("a server's signature does not hold"), 0U);
  EXPECT_GT(world_->machine({1, 0}).refused().at("a message between an executor and another site"),
            0U);
  EXPECT_EQ(status({0, 0}).local_view(), 0U);
  finish();
}

TEST_F(TrustedSite, KeepsItsThroughputBesideLyingExecutorsAndNamesThem) {
  const auto updates_with = [this](bool liars) {
    make(trusted(3), 3);
    for (SiteId site = 0; liars && site < 3; ++site) {
      world_->corrupt({{site, 3 + site}}, all_of({lie_to_clients, lie_in_reports, lie_in_sessions,
                                                  lie_in_transfer, ask_for_everything}));
    }
    world_->run_for(4s);
    return updates();
  };
  const std::uint64_t usual = updates_with(false);
  EXPECT_GE(10 * updates_with(true), 9 * usual);
  const wire::StatusReply node = status({1, 0});
  ASSERT_EQ(node.evidence_size(), 1);
  EXPECT_EQ(node.evidence(0).server(), 4U);
  EXPECT_EQ(node.evidence(0).offence(), wire::OFFENCE_WRONG_STATE);
  finish();
}

// No other site can help, and the fast executor has only what is on its disk.
TEST_F(TrustedSite, ASlowExecutorCatchesUpWhenTheFaultyOneThatConfirmedFallsSilent) {
  make(trusted(1));
  order_more(kWideInterval);
  world_->corrupt({{0, 3}}, lie_in_transfer());
  world_->inject(Crash{{0, 5}});
  order_more(20 * kWideInterval);
  // The clients are still answered, and the fast executor takes a checkpoint that nobody confirms.
  watch([](ServerId from, ServerId, const wire::Envelope&) { return from == ServerId{0, 3}; });
  world_->run_for(3s);
  world_->inject(Crash{{0, 3}});
  world_->inject(Crash{{0, 4}});
  world_->inject(Restart{{0, 4}});
  world_->inject(Restart{{0, 5}});
  expect_answers(0);
  EXPECT_GT(status({0, 5}).transfer().fetched_bytes(), 0U);
  finish();
}

TEST_F(TrustedSite, ReadsStayQuickBesideASilentExecutor) {
  make_with(trusted(1), readers_and_writers());
  world_->run_for(1500ms);
  world_->inject(Pause{{0, 3}});
  const std::size_t before = world_->clients(0).read_latencies().size();
  world_->run_for(1s);
  EXPECT_LT(slowest_read(0, before), 20ms);
  finish();
}

TEST_F(TrustedSite, ReadsIgnoreAnExecutorThatClaimsTheFuture) {
  make_with(trusted(1), readers_and_writers());
  world_->corrupt({{0, 3}}, claim_the_future());
  world_->run_for(1500ms);
  const std::size_t before = world_->clients(0).read_latencies().size();
  world_->run_for(1s);
  EXPECT_LT(slowest_read(0, before), 20ms);
  finish();
}

TEST_F(TrustedSite, AllExecutorsGetTheBatchThatACrashedLeaderGaveToOne) {
  make(trusted(1));
  order_more(5);
  std::optional<Sequence> given;
  watch([&](ServerId from, ServerId to, const wire::Envelope& envelope) {
    wire::Delivery delivery;
    if (envelope.kind() != wire::KIND_DELIVERY) return given && from == ServerId{0, 0};
    if (given || to != ServerId{0, 3} || !delivery.ParseFromString(envelope.body())) return true;
    given = delivery.sequence();
    return false;
  });
  ASSERT_TRUE(wait(
      1s, [&] { return given.has_value(); }, 10us));
  // The others lose what they have not synced, which includes that the batch is committed.
  at_nodes<Crash>(0);
  world_->network().lose({});
  world_->inject(Restart{{0, 1}});
  world_->inject(Restart{{0, 2}});
  world_->run_for(1s);
  world_->inject(DeclareGone{0, 0});
  expect_answers(0);
  for (ServerIndex one = 3; one < 6; ++one) EXPECT_GT(server({0, one}).executed(), *given);
  finish();
}

TEST_F(TrustedSite, ConfirmsACheckpointAgainAfterACrashBeforeItsOrdering) {
  make(trusted(1));
  bool has_voted = false;
  watch([&](ServerId, ServerId, const wire::Envelope& envelope) {
    wire::TimerExpired vote;
    has_voted |= envelope.kind() == wire::KIND_TIMER_EXPIRED &&
                 vote.ParseFromString(envelope.body()) && !vote.digest().empty();
    return has_voted;
  });
  ASSERT_TRUE(wait(
      5s, [&] { return has_voted; }, 10us));
  at_nodes<Crash>(0);
  world_->network().lose({});
  at_nodes<Restart>(0);
  order_more(4 * kWideInterval);
  finish();
}

TEST_F(TrustedSite, ReadsGoOnWithoutTrustedNodesAndInASiteThatIsCutOff) {
  make(trusted(3));
  order_more(3 * kWideInterval);
  // One executor gets batches that the others can now have only from it.
  watch([](ServerId from, ServerId to, const wire::Envelope&) {
    return to.site == 0 && to.server > 3 && from.site == 0;
  });
  world_->run_for(300ms);
  at_nodes<Crash>(0);
  world_->inject(CutSite{1, true});
  ASSERT_GT(server({0, 3}).executed(), server({0, 4}).executed());
  world_->network().lose({});
  world_->run_for(3s);
  EXPECT_EQ(server({0, 4}).executed(), server({0, 3}).executed());
  EXPECT_TRUE(reads(0));
  EXPECT_TRUE(reads(1));
  for (ServerIndex one = 3; one < 6; ++one) world_->inject(Crash{{0, one}});
  for (ServerIndex one = 3; one < 6; ++one) world_->inject(Restart{{0, one}});
  world_->run_for(2s);
  EXPECT_TRUE(reads(0));
  finish();
}

TEST_F(TrustedSite, StallsWithinTwoIntervalsWithoutEnoughExecutorsAndResumes) {
  make(trusted(3), 1, 50ms);
  order_more(2 * kWideInterval);
  world_->inject(Crash{{0, 3}});
  world_->inject(Crash{{0, 4}});
  const Sequence then = server({0, 0}).executed();
  expect_answers(1, 60s);
  order_more(8 * kWideInterval);
  EXPECT_LE(server({0, 0}).executed(), then + 2 * kWideInterval);
  EXPECT_NE(status({1, 0}).leader_site(), 0U);
  const std::size_t stored = world_->machine({0, 0}).disk_bytes();
  order_more(8 * kWideInterval);
  EXPECT_LT(world_->machine({0, 0}).disk_bytes(), stored + (1 << 20));
  world_->inject(Restart{{0, 3}});
  expect_answers(0, 90s);
  finish();
}

TEST_F(TrustedSite, AnExecutorThatLagsFollowsARaisedClusterVersion) {
  WorldOptions options;
  options.rules = Rules::first_with(Feature::kSessionOwners).number();
  options.workload.think = 20ms;
  make_with(trusted(1), options);
  order_more(kWideInterval);
  world_->inject(Crash{{0, 4}});
  world_->inject(Pause{{0, 2}});
  world_->inject(Upgrade{});
  world_->run_for(1s);
  world_->inject(DeclareGone{0, 2});
  order_more(20 * kWideInterval);
  world_->inject(Restart{{0, 4}});
  world_->inject(Crash{{0, 5}});
  expect_answers(0);
  finish();
  for (const auto& [id, machine] : world_->machines()) EXPECT_EQ(status(id).rules(), kNewestRules);
}

// The flooding client waits for no answers. Without pacing, 256 batches would wait at the
// executors.
TEST_F(TrustedSite, AFloodOfSlowUpdatesQueuesOnlyAFewBatchesAtTheExecutors) {
  WorldOptions options;
  options.workload.users = 600;
  options.workload.spread = 600ms;
  options.workload.read_percent = 0;
  options.costs.execute = 2ms;
  make_with(test_cluster(1, 3, LocalProtocol::kTrusted), options);
  Sequence most = 0;
  wait(
      2s,
      [&] {
        most = std::max(most, agreed() - std::min(agreed(), server({0, 4}).executed()));
        return false;
      },
      1ms);
  EXPECT_GE(most, trusted::Pace::kMostLag);
  EXPECT_LE(most, 2 * trusted::Pace::kMostLag);
  finish();
}

TEST_F(TrustedSite, CompromisedTrustedNodesDoNotHarmOtherSitesUnderWidePbft) {
  make(trusted(4, WideProtocol::kPbft), 2);
  world_->corruption().corrupt_site(0, equivocating_site(world_->corruption().seal_of(0)));
  for (SiteId site = 1; site < 4; ++site) expect_answers(site, 60s);
  EXPECT_NE(status({1, 0}).leader_site(), 0U);
  finish();
}

TEST_F(TrustedSite, CompromisedTrustedNodesBreakAgreementUnderWidePaxos) {
  expect_violation("agreement:");
  allow_violation("");  // Other promises rest on agreement.
  WorldOptions options;
  options.beyond_tolerance = true;
  make_with(trusted(3), options);
  world_->corruption().corrupt_site(0, equivocating_site(world_->corruption().seal_of(0)));
  const auto disagree = [this] {
    const auto is_about_agreement = [](const std::string& one) {
      return one.starts_with("agreement");
    };
    return std::ranges::any_of(world_->checker().violations(), is_about_agreement);
  };
  EXPECT_TRUE(wait(10s, disagree, 1ms));
}

}  // namespace
}  // namespace steward::sim
