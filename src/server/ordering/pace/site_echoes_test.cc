#include "server/ordering/pace/site_echoes.h"

#include <set>
#include <utility>
#include <vector>

#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

class SiteEchoesTest : public PacePartTest {
 protected:
  SiteEchoesTest() : PacePartTest({0, 1}, four_pbft_sites()) {}

  // Each round asks one server of each site. Site s answers after s times 10 ms.
  void ask(int rounds, std::uint32_t beat_us = 0) {
    for (int i = 0; i < rounds; ++i) {
      echoes_.keep_fresh();
      echoes_.keep_fresh();
      const auto sent = take_pace();
      EXPECT_EQ(sent.size(), 3U);
      for (const auto& [to, message] : sent) {
        pass(10ms);
        const std::uint64_t id = message.echo().id() + (wrong_.contains(to) ? 1 : 0);
        answer_echo(to, id, 0, to.server == 0 ? ~0U : beat_us);
      }
      pass(220ms);
      echoes_.on_timer();
    }
  }

  SiteEchoes& echoes_ = shared_.site_echoes;
  std::set<ServerId> wrong_;  // These servers do not answer the echo that they were sent.
};

TEST_F(SiteEchoesTest, UsesTheFastestQuorumOfSites) {
  ask(2);
  EXPECT_FALSE(echoes_.with_quorum({1, 0}).has_value());
  ask(1);
  EXPECT_EQ(echoes_.with_site(3, {1, 0}), 30ms);
  EXPECT_EQ(echoes_.with_quorum({3, 0}), 60ms);
}

TEST_F(SiteEchoesTest, CountsTheSlowerSitesBeatWhateverOneServerClaims) {
  ask(4);
  EXPECT_EQ(echoes_.with_site(1, {1, 10}), 30ms);
  ask(4, 5000);
  EXPECT_EQ(echoes_.with_site(1, {1, 10}), 60ms);
}

TEST_F(SiteEchoesTest, ASiteWithoutAQuorumOfAnswersDropsOut) {
  ask(4);
  wrong_ = {{1, 2}};
  ask(8);
  EXPECT_EQ(echoes_.with_quorum({1, 0}), 20ms);
  wrong_.insert({1, 3});
  ask(8);
  EXPECT_EQ(echoes_.with_quorum({1, 0}), 30ms);
}

TEST_F(SiteEchoesTest, AwaitsAnAnswerBeyondTheServersNextTurn) {
  std::vector<std::pair<ServerId, wire::PaceMessage>> sent;
  for (int round = 0; round < 8; ++round) {
    echoes_.keep_fresh();
    for (auto& echo : take_pace()) sent.push_back(std::move(echo));
    echoes_.on_timer();
  }
  pass(300ms);
  ASSERT_EQ(sent.size(), 12U);
  for (const auto& [to, message] : sent) answer_echo(to, message.echo().id());
  EXPECT_EQ(echoes_.with_quorum({1, 0}), 300ms);
}

TEST(WideQuestionPeriod, GrowsOnASlowNetwork) {
  ClusterConfig config = four_pbft_sites();
  EXPECT_EQ(wide_question_period(config), 250ms);
  config.topology.wide.rate_bits_per_s = 1'000'000'000;
  EXPECT_EQ(wide_question_period(config), 250ms);
  config.topology.wide.rate_bits_per_s = 100'000;
  EXPECT_EQ(wide_question_period(config), 24s);
}

}  // namespace
}  // namespace steward::ordering
