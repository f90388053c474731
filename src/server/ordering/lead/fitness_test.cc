#include "server/ordering/lead/fitness.h"

#include <cstdint>
#include <optional>

#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

// Three other sites make a quorum only together.
class FitnessTest : public PacePartTest {
 protected:
  FitnessTest() : PacePartTest({0, 1}, four_pbft_sites()) { run_rounds(4, 1ms); }

  // In these rounds of echoes, the disks of this server's site need `sync`.
  void run_rounds(std::int64_t rounds, Duration sync) {
    for (; rounds > 0; --rounds) {
      box_.output().sync = true;
      shared_.beats.time_work();
      pass(sync);
      shared_.beats.on_timer(0);
      shared_.beats.echo();
      shared_.site_echoes.keep_fresh();
      answer_echoes(sync);
      shared_.site_echoes.on_timer();
      fitness_.on_round(box_.now());
    }
  }
  void answer_echoes(Duration sync) {
    for (const step::Outgoing& sent : take_sent(wire::KIND_PACE)) {
      for (const ServerId to : sent.to) {
        answer_echo(to, body_of<wire::PaceMessage>(sent).echo().id(),
                    static_cast<std::uint32_t>(sync / 1us), 40'000);
      }
    }
    for (const ServerId other : epoch_.other_servers()) {
      wire::Condition condition;
      condition.set_keeps_up(other.site != lagging_);
      shared_.conditions.on_condition(other, condition);
    }
  }
  bool is_unfit() const { return fitness_.is_unfit(box_.now()); }

  // The other sites have a beat of 40 ms, which is that of the usual disks.
  static constexpr Duration kUsualSync = 60ms;
  static constexpr Duration kFailingSync = 600ms;
  const std::int64_t budget_ =
      wide_view_change(epoch_.cluster) / wide_question_period(epoch_.cluster);
  std::optional<SiteId> lagging_;
  Fitness fitness_{epoch_, shared_.beats, shared_.site_echoes, shared_.conditions};
};

TEST_F(FitnessTest, AGoodRoundRepaysAWorseOne) {
  run_rounds(budget_ - 1, kFailingSync);
  run_rounds(3, kUsualSync);
  run_rounds(3, kFailingSync);
  EXPECT_FALSE(is_unfit());
  run_rounds(1, kFailingSync);
  EXPECT_TRUE(is_unfit());
}

TEST_F(FitnessTest, ASlowRoundCountsForNothingUnlessAQuorumKeepsUp) {
  run_rounds(budget_ - 2, kFailingSync);
  lagging_ = 3;
  run_rounds(budget_, kFailingSync);
  lagging_.reset();
  run_rounds(1, kFailingSync);
  EXPECT_FALSE(is_unfit());
  run_rounds(1, kFailingSync);
  EXPECT_TRUE(is_unfit());
}

// Site 3 says that it keeps up only during the rare stalls of this site.
TEST_F(FitnessTest, AByzantineSiteCannotMakeRareStallsAddUp) {
  for (std::int64_t stall = 0; stall < budget_; ++stall) {
    lagging_ = 3;
    run_rounds(10, kUsualSync);
    lagging_.reset();
    run_rounds(1, kFailingSync);
  }
  EXPECT_FALSE(is_unfit());
}

}  // namespace
}  // namespace steward::ordering
