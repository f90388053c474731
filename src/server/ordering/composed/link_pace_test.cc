#include "server/ordering/composed/link_pace.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "protocol/site/machine_timers.h"
#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

class LinkPaceTest : public PacePartTest {
 protected:
  static constexpr site::LmTimerId kTimerOfLink = site::kLinkTimer | 1;

  void on_timer(step::TimerClass timer_class) override {
    if (timer_class == step::TimerClass::kLinkPace) pace_.on_timer();
  }
  void finish_step() override {
    pace_.finish_step(is_current_);
    for (const auto& [to, message] : take_pace()) {
      const wire::LinkQuestion& question = message.link_question();
      if (to.site == 1) asked_.emplace_back(to.server, box_.now());
      const auto due = question.messages_size() - std::ranges::count(question.messages(), 0U);
      if (lying_.contains(to)) answer(to, question.id(), ~0U);
      const auto missed = lacking_.contains(to) ? static_cast<std::uint32_t>(due) : 0;
      answers_.emplace(box_.now() + round_trip_, std::tuple(to, question.id(), missed));
    }
    while (!answers_.empty() && answers_.begin()->first <= box_.now()) {
      const auto [from, id, missed] = answers_.extract(answers_.begin()).mapped();
      answer(from, id, missed);
    }
  }

  void answer(ServerId from, std::uint64_t id, std::uint32_t missed) {
    wire::LinkAnswer message;
    message.set_id(id);
    message.set_missed(missed);
    pace_.on_answer(from, message);
  }
  // The site signs a proposal, which no other site acknowledges.
  void propose(std::size_t bytes = 1) {
    const Bytes encoded = update(1, Bytes(bytes, 'x')).encoded;
    receive_shares(execute({site::testing::event_of_update(encoded)}).signing.value());
  }

  LinkPace pace_{epoch_, machine_, shared_, votes_, box_};
  bool is_current_ = true;
  std::set<ServerId> lacking_;  // These servers have received nothing.
  std::set<ServerId> lying_;
  Duration round_trip_{0};
  std::multimap<Duration, std::tuple<ServerId, std::uint64_t, std::uint32_t>> answers_;
  std::vector<std::pair<ServerIndex, Duration>> asked_;  // in site 1
};

TEST_F(LinkPaceTest, AsksEachReceiverInTurnAtIrregularMoments) {
  propose();
  run(5s);
  std::set<Duration> pauses;
  for (std::size_t i = 1; i < asked_.size(); ++i) {
    EXPECT_EQ(asked_[i].first, (asked_[i - 1].first + 1) % 4);
    pauses.insert(asked_[i].second - asked_[i - 1].second);
  }
  ASSERT_GT(pauses.size(), 8U);
  EXPECT_GT(*pauses.begin(), 180ms);
  EXPECT_LT(*pauses.rbegin(), 320ms);
  EXPECT_EQ(debt_of(pace_), 0ms);
}

TEST_F(LinkPaceTest, AsksNothingWhileTheLinkIsIdleOrThisServerLags) {
  run(1s);
  propose();
  is_current_ = false;
  run(1s);
  EXPECT_TRUE(asked_.empty());
}

TEST_F(LinkPaceTest, VotesOnceWhenTwoReceiversHaveWaitedForAWholeBudget) {
  lacking_ = {{1, 0}, {1, 3}};
  propose();
  run(1900ms);
  EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
  run(2s);
  const auto votes = take_sent(wire::KIND_TIMER_EXPIRED);
  ASSERT_EQ(votes.size(), 1U);
  const auto vote = body_of<wire::TimerExpired>(votes[0]);
  EXPECT_EQ(vote.timer(), kTimerOfLink);

  execute({site::testing::event_of_timeout(vote.timer(), vote.generation())});
  lacking_.clear();
  run(2s);
  EXPECT_EQ(debt_of(pace_), 0ms);
  EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
  const wire::SlowHolder slow = shared_status().replaced().at(0);
  EXPECT_EQ(std::tuple(slow.role(), slow.site(), slow.server(), slow.peer()),
            std::tuple(wire::ROLE_LINK, 1U, 0U, 0U));
}

TEST_F(LinkPaceTest, ForgivesEachPairTheRoundTripsOfItsOffers) {
  round_trip_ = 300ms;
  lacking_ = {{1, 0}, {1, 3}};
  propose(150'000);
  for (int pair = 0; pair < 2; ++pair) {
    run(4s);
    EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
    run(2500ms);
    const auto vote = body_of<wire::TimerExpired>(take_sent(wire::KIND_TIMER_EXPIRED).at(0));
    execute({site::testing::event_of_timeout(vote.timer(), vote.generation())});
  }
}

TEST_F(LinkPaceTest, ForgivesAgainOnlyAfterALongPunctualTime) {
  round_trip_ = 300ms;
  propose(150'000);
  for (const Duration punctual : {1s, 60s, 1s}) {
    lacking_.clear();
    run(punctual);
    EXPECT_EQ(debt_of(pace_), 0ms);
    lacking_ = {{1, 0}, {1, 1}, {1, 2}, {1, 3}};
    run(1s);
  }
  run(500ms);
  EXPECT_GT(debt_of(pace_), 0ms);
}

TEST_F(LinkPaceTest, NeitherOneReceiverOfEachSiteNorUnaskedAnswersCauseDebt) {
  lying_ = {{1, 0}, {2, 1}};
  propose();
  run(5s);
  for (const ServerId from : {ServerId{1, 2}, ServerId{1, 99}, ServerId{0, 2}}) {
    for (std::uint64_t id = 0; id < 40; ++id) answer(from, id, LinkPace::kSamples);
  }
  run(1ms);
  EXPECT_EQ(debt_of(pace_), 0ms);
  EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
}

TEST_F(LinkPaceTest, APairThatATimeoutReplacesIsNotCalledSlow) {
  propose();
  run(1s);
  execute({site::testing::event_of_timeout(kTimerOfLink, *votes_.generation_of(kTimerOfLink))});
  run(1ms);
  EXPECT_EQ(machine_.links().at(1).replaced().links, 1U);
  EXPECT_EQ(shared_status().replaced_size(), 0);
}

}  // namespace
}  // namespace steward::ordering
