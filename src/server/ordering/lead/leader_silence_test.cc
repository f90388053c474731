#include "server/ordering/lead/leader_silence.h"

#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

class LeaderSilenceTest : public PacePartTest {
 protected:
  static constexpr ServerId kLeader{1, 0};

  LeaderSilenceTest() : PacePartTest({1, 1}, four_pbft_sites()) { silence_.follow(kLeader, true); }

  // The timer fires after this pause, and the other followers may answer the echo.
  void look_after(Duration pause, bool do_peers_answer = true) {
    pass(pause);
    silence_.on_timer();
    silence_.follow(kLeader, true);
    for (const auto& [to, message] : take_pace()) {
      if (!message.has_echo() || !do_peers_answer) continue;
      wire::EchoAnswer answer;
      answer.set_id(message.echo().id());
      for (const ServerIndex peer : {2U, 3U}) shared_.beats.on_answer(peer, answer);
    }
  }
  void look_three_more_times(bool do_peers_answer = true) {
    for (int i = 0; i < 3; ++i) look_after(LeaderSilence::kAskEvery, do_peers_answer);
  }

  LeaderSilence silence_{shared_.beats, box_};
};

TEST_F(LeaderSilenceTest, CountsFromTheFirstUnansweredEcho) {
  look_after(LeaderSilence::kAskAfter);
  EXPECT_EQ(silence_.length(), 0s);
  look_three_more_times();
  EXPECT_EQ(silence_.length(), 750ms);
  silence_.on_heard({1, 2});
  EXPECT_EQ(silence_.length(), 750ms);
  silence_.on_heard(kLeader);
  EXPECT_EQ(silence_.length(), 0s);
}

TEST_F(LeaderSilenceTest, AServerThatHearsNoQuorumBlamesNobody) {
  look_after(LeaderSilence::kAskAfter, false);
  look_three_more_times(false);
  EXPECT_EQ(silence_.length(), 0s);
}

TEST_F(LeaderSilenceTest, NeitherDoesOneThatWasStalledItself) {
  look_after(LeaderSilence::kAskAfter);
  look_after(10s);
  EXPECT_EQ(silence_.length(), 0s);
}

TEST_F(LeaderSilenceTest, TheNextLeaderInheritsNothing) {
  look_after(LeaderSilence::kAskAfter);
  look_three_more_times();
  silence_.follow(ServerId{1, 2}, true);
  EXPECT_EQ(silence_.length(), 0s);
}

}  // namespace
}  // namespace steward::ordering
