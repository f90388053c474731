#include "server/ordering/composed/leader_site_pace.h"

#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

// Site 0 leads, and a round trip takes no time, so the allowance is 48 beats. The budget is 4 s.
class LeaderSitePaceTest : public PacePartTest {
 protected:
  explicit LeaderSitePaceTest(const ClusterConfig& config = four_pbft_sites())
      : PacePartTest({1, 1}, config) {}

  void on_timer(step::TimerClass timer_class) override {
    if (timer_class == step::TimerClass::kLeaderSitePace) pace_.on_timer(now_);
    if (timer_class == step::TimerClass::kSiteEcho) shared_.on_timer({timer_class});
    if (timer_class == step::TimerClass::kForward) router_.on_gather_timer(0);
  }
  void finish_step() override {
    pace_.finish_step();
    for (const auto& [to, message] : take_pace()) {
      if (sites_answer_) answer_echo(to, message.echo().id());
    }
  }

  void forward(std::uint64_t session) { router_.on_client_update(update(session), 0); }
  Duration debt() const { return debt_of(pace_); }

  UpdateRouter router_{epoch_, machine_, state_, queue_, transit_, box_};
  LeaderSitePace pace_{epoch_, machine_, state_, shared_, router_, box_};
  LeaderSitePace::Position now_{.is_current = true};
  bool sites_answer_ = true;
};

TEST_F(LeaderSitePaceTest, ReroutesAnOverdueUpdateThenDeclaresItLateThenVotes) {
  forward(1);
  run(2s);
  std::vector<ServerId> receivers;
  for (const step::Outgoing& one : take_sent(wire::KIND_FORWARD)) receivers.push_back(one.to.at(0));
  EXPECT_EQ(receivers, (std::vector<ServerId>{{0, 1}, {0, 2}}));
  EXPECT_EQ(router_.where(key_of(update(1))), UpdateRouter::Place::kForwarded);
  run(2s);
  EXPECT_EQ(router_.where(key_of(update(1))), UpdateRouter::Place::kQueued);
  EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
  run(1s);
  const auto vote = body_of<wire::TimerExpired>(take_sent(wire::KIND_TIMER_EXPIRED).at(0));
  execute({site::testing::event_of_timeout(vote.timer(), vote.generation())});
  EXPECT_TRUE(machine_.wide().suspects);
  run(1s);
  EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
}

TEST_F(LeaderSitePaceTest, AllowsEachUpdate48Beats) {
  std::uint64_t session = 0;
  for (const Duration each : {48 * kBeat, 64 * kBeat}) {
    for (int i = 0; i < 20; ++i) {
      forward(++session);
      run(each);
      router_.on_answered(key_of(update(session)));
    }
    EXPECT_EQ(debt() > 0ms, each > 48 * kBeat);
  }
}

TEST_F(LeaderSitePaceTest, TimesTheLateUpdatesOfTheMachineToo) {
  execute({site::testing::event_of_update(update(1).encoded)});
  run(6s);
  EXPECT_FALSE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
}

TEST_F(LeaderSitePaceTest, AFullBatchInEachAllowanceExcusesTheWait) {
  const auto full = wire::make_batch(std::vector<Bytes>(epoch_.cluster.ordering.max_batch_items));
  forward(1);
  for (Sequence sequence = 1; sequence <= 25; ++sequence) {
    state_.application.execute(sequence, full);
    run(80ms);
  }
  EXPECT_EQ(debt(), 0ms);
  run(200ms);
  EXPECT_GT(debt(), 0ms);
}

TEST_F(LeaderSitePaceTest, HalfABatchOfLargeUpdatesInEachAllowanceExcusesTheWait) {
  forward(1);
  Sequence sequence = 0;
  for (const std::size_t bytes : {step::NewBytes::kLargeUpdate, step::NewBytes::kLargeUpdate - 1}) {
    const std::size_t items = epoch_.cluster.ordering.max_batch_bytes / 2 / bytes + 1;
    for (int i = 0; i < 25; ++i) {
      state_.application.execute(++sequence,
                                 wire::make_batch(std::vector(items, Bytes(bytes, 'x'))));
      run(80ms);
    }
    EXPECT_EQ(debt() > 0ms, bytes < step::NewBytes::kLargeUpdate);
  }
}

TEST_F(LeaderSitePaceTest, TimesNeitherLargeNorSettledUpdatesNorThoseOfAHeavyClient) {
  router_.on_client_update(update(1, Bytes(wire::kBulkBytes, 'x')), 0);
  forward(2);
  state_.application.expire(key_of(update(2)));
  run(2s);
  shared_.window.rest({}, {keys_.client->public_key()});
  forward(3);
  run(2s);
  EXPECT_EQ(debt(), 0ms);
}

TEST_F(LeaderSitePaceTest, AServerThatIsCutOffOrLagsBlamesNobody) {
  forward(1);
  sites_answer_ = false;
  run(2s);
  sites_answer_ = true;
  now_.is_current = false;
  run(2s);
  EXPECT_EQ(debt(), 0ms);
}

TEST_F(LeaderSitePaceTest, DoesNothingInVersion7) {
  state_.application.set_rules(7);
  forward(1);
  take_sent(wire::KIND_FORWARD);
  run(5s);
  EXPECT_TRUE(box_.output().sends.empty());
}

TEST(LeaderSiteBudget, DoublesOnceACorrectSiteHasBeenFoundSlow) {
  Debt debt(leader_site_terms(four_pbft_sites()));
  const Duration first = debt.budget();
  debt.on_replaced(true);
  EXPECT_EQ(debt.budget(), first);
  debt.on_replaced(true);
  EXPECT_EQ(debt.budget(), 2 * first);
}

class LeaderSitePaceAtRate : public LeaderSitePaceTest,
                             public ::testing::WithParamInterface<std::uint64_t> {
 protected:
  LeaderSitePaceAtRate() : LeaderSitePaceTest(with_stated_rate()) {}

  static ClusterConfig with_stated_rate() {
    ClusterConfig config = four_pbft_sites();
    config.topology.wide.rate_bits_per_s = GetParam() * 1'000'000;
    return config;
  }
};

TEST_P(LeaderSitePaceAtRate, ALargeBatchOfSmallUpdatesGetsAboutHalfASecond) {
  forward(1);
  run(1s);  // The echoes need a few turns.
  router_.on_answered(key_of(update(1)));
  run(200ms);
  shared_.transit.saw(300);
  shared_.transit.saw_event(250'000);
  const Duration before = debt();
  forward(2);
  run(600ms);
  EXPECT_LE(debt(), before);
  run(400ms);
  EXPECT_GT(debt(), before);
}

INSTANTIATE_TEST_SUITE_P(Megabits, LeaderSitePaceAtRate, ::testing::Values(10U, 100U));

}  // namespace
}  // namespace steward::ordering
