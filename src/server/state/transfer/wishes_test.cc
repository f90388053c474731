// State that servers of other sites ask for: whether they are given any, and when they move on to
// what is newer.
#include "server/state/transfer/wishes.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "server/state/transfer/state_donor.h"
#include "server/state/transfer/state_fetch.h"

namespace steward::state {
namespace {

constexpr Quorums kSite{4, 1, true};

Pages state() {
  PageSet set;
  for (PageKey key = 0; key < 10; ++key) set.apply({{key, "page " + std::to_string(key)}}, 0);
  return set.pages();
}

// Servers 0 to 3 are of this site, 4 to 7 and 8 to 11 of others.
TEST(Wishes, AreGrantedToASiteOnceOneOfThoseThatWishIsCorrect) {
  Wishes wishes(4, {kSite, kSite}, 2);
  EXPECT_TRUE(wishes.granted(3));
  wishes.note(5);
  wishes.note(8);
  EXPECT_FALSE(wishes.granted(5)) << "the other one is of another site";
  wishes.on_tick();
  wishes.note(7);
  EXPECT_TRUE(wishes.granted(5));
  EXPECT_FALSE(wishes.granted(9));
  wishes.on_tick();
  EXPECT_FALSE(wishes.granted(7)) << "that was long ago";
  EXPECT_FALSE(wishes.granted(12));
  // Where servers only crash each is believed.
  Wishes crashing(1, {Quorums{3, 1, false}}, 2);
  crashing.note(2);
  EXPECT_TRUE(crashing.granted(2));
}

TEST(Wishes, ADonorGivesOthersWhatTheirSiteWants) {
  StateDonor donor(1, 0, 4, {kSite, kSite});
  donor.keep(8, state());
  StateDonor::Answers answers;
  wire::StateRequest request;
  request.set_sequence(8);
  for (int i = 0; i < 3; ++i) donor.on_request(4, request, answers);
  EXPECT_TRUE(answers.empty());
  wire::StateRequest wish;
  wish.set_sequence(8);
  wish.set_wish(true);
  donor.on_request(6, wish, answers);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].first, 4U);
  EXPECT_FALSE(answers[0].second.list().empty());
}

// A source, from which the site of servers 4 to 7 wants checkpoint 1 while later ones are taken.
class WantedByASite : public ::testing::Test {
 protected:
  WantedByASite() {
    donor_.keep(1, state());
    wishes_ = {{4, 1}, {5, 1}, {6, 1}};
  }
  void pass(Duration time) {
    for (const Duration end = now_ + time; now_ < end; now_ += 2s) {
      donor_.set_time(now_);
      StateDonor::Answers answers;
      for (const auto& [server, sequence] : wishes_) {
        wire::StateRequest wish;
        wish.set_sequence(sequence);
        wish.set_wish(true);
        donor_.on_request(server, wish, answers);
      }
      donor_.keep(++newest_, {});
      for (int tick = 0; tick < 2s / StateDonor::kTick; ++tick) donor_.on_tick(answers);
    }
  }
  bool is_kept() const { return donor_.snapshots().contains(1); }

  StateDonor donor_{1, 0, 4, {kSite, kSite}};
  std::map<ServerIndex, Sequence> wishes_;
  Sequence newest_ = 1;
  Duration now_{0};
};

TEST_F(WantedByASite, AStateIsKeptForAsLongAsTheWishesStandAndThroughAPause) {
  pass(StateDonor::kLongest + 60s);
  donor_.forget_before(newest_);
  EXPECT_TRUE(is_kept());
  EXPECT_TRUE(donor_.may_have(4));
  wishes_.clear();
  pass(80s);
  EXPECT_TRUE(is_kept());
  EXPECT_FALSE(donor_.ticking());
  pass(20s);
  EXPECT_FALSE(is_kept());
}

TEST_F(WantedByASite, NeitherAFaultyServerNorAnotherSiteDisplacesIt) {
  pass(2s);
  wishes_.clear();
  for (int round = 0; round < 30; ++round) {
    for (const ServerIndex liar : {7U, 8U, 9U, 10U, 11U}) wishes_[liar] = newest_;
    pass(2s);
    ASSERT_LE(donor_.snapshots().size(), StateDonor::kKept + 2);
  }
  EXPECT_TRUE(is_kept());
}

TEST_F(WantedByASite, ItIsReplacedWhenMoreServersWishForAnother) {
  pass(10s);
  wishes_[7] = wishes_[6] = newest_;
  pass(10s);
  EXPECT_TRUE(is_kept());
  wishes_[5] = wishes_[6];
  pass(2s);
  EXPECT_FALSE(is_kept());
}

// Server 0 of the first of three sites fetches; one server of each site is silent.
class FetchingFromAfar : public ::testing::Test {
 protected:
  void begin(Sequence sequence) {
    wire::StableCheckpoint certificate;
    certificate.set_sequence(sequence);
    certificate.set_digest(pages_root(state()).str());
    fetch_->begin(certificate, 1, actions_);
  }
  // What others than the silent ones say: they have this one only.
  void answer_all(Sequence kept) {
    while (!actions_.requests.empty()) {
      for (const auto& [to, request] : std::exchange(actions_.requests, {})) {
        if (request.wish()) wished_.insert(to);
        if (request.wish() || silent_(to)) continue;
        wire::StateAnswer answer;
        if (request.sequence() == kept && to >= first_holder_) {
          answer = answer_request(request, state());
        } else {
          answer.set_sequence(request.sequence());
          answer.set_number(request.number());
          answer.set_lacking(true);
        }
        fetch_->on_answer(to, answer, {}, actions_);
      }
    }
  }
  std::optional<StateFetch::Snapshot> run(int ticks, Sequence kept) {
    for (int i = 0; i < ticks; ++i) {
      answer_all(kept);
      if (auto snapshot = fetch_->take_complete()) return snapshot;
      fetch_->on_tick(actions_);
    }
    return std::nullopt;
  }

  std::optional<StateFetch> fetch_{std::in_place, 0, 4, 1, 1000, std::vector{kSite, kSite}};
  StateFetch::Actions actions_;
  std::set<ServerIndex> wished_;
  ServerIndex first_holder_ = 0;  // those before it have nothing
  std::function<bool(ServerIndex)> silent_ = [](ServerIndex to) { return to % 4 == 1; };
};

// The three silent ones may all lie: so nobody who is correct has the old one any more.
TEST_F(FetchingFromAfar, WhatOnlyLiarsMayHaveIsLeftForWhatIsNewer) {
  begin(100);
  begin(900);
  const auto snapshot = run(12, 900);
  ASSERT_TRUE(snapshot);
  EXPECT_EQ(snapshot->certificate.sequence(), 900U);
}

// The third site may still have the old one, but would discard the new one while it is waited for.
TEST_F(FetchingFromAfar, ANewerSnapshotReplacesOneThatAnotherSiteHasDiscarded) {
  silent_ = [](ServerIndex to) { return to >= 8; };
  begin(100);
  answer_all(900);
  begin(900);
  EXPECT_EQ(fetch_->progress().sequence, 900U);
}

// Nobody has heard it for long. Then its site does; others give nothing to it alone.
TEST_F(FetchingFromAfar, WhoIsHeardAgainIsGivenItByItsSite) {
  silent_ = [](ServerIndex) { return true; };
  for (int i = 0; i < 10; ++i) {
    begin(900);
    EXPECT_FALSE(run(17, 900));
  }
  silent_ = [](ServerIndex to) { return to >= 4; };
  begin(900);
  EXPECT_TRUE(run(8, 900));
}

// The own site is not there, all ten of it.
TEST_F(FetchingFromAfar, ALargeSiteThatIsSilentLeavesTimeForOthers) {
  fetch_.emplace(0, 10, 3, 1000, std::vector{kSite});
  silent_ = [](ServerIndex to) { return to < 10; };
  begin(900);
  EXPECT_TRUE(run(30, 900));
}

// Its own site lacks the state; of the others the first two are lost, and three servers of each.
TEST_F(FetchingFromAfar, OtherSitesThatAreLargeAndSilentDoNotUseUpItsTime) {
  fetch_.emplace(0, 10, 3, 1000, std::vector(4, Quorums{10, 3, true}));
  silent_ = [](ServerIndex to) { return to >= 10 && (to < 30 || to % 10 < 3); };
  first_holder_ = 10;
  begin(900);
  EXPECT_TRUE(run(60, 900));
  EXPECT_EQ(actions_.gone, 0U);
}

TEST_F(FetchingFromAfar, OtherSitesAreToldOfTheWishWhereTheOwnOneLacksIt) {
  begin(900);
  EXPECT_TRUE(run(8, 900));
  EXPECT_TRUE(wished_.empty());
  begin(1000);
  EXPECT_FALSE(run(3, 0));
  EXPECT_EQ(wished_, (std::set<ServerIndex>{4, 5, 6, 7, 8, 9, 10, 11}));
}

TEST_F(FetchingFromAfar, AWholeSiteWishesAlsoWhileItsOwnServersSupplyIt) {
  fetch_.emplace(0, 4, 1, 1000, std::vector{kSite, kSite}, std::make_shared<records::Forest>(),
                 FarOptions{0, true, true});
  begin(900);
  EXPECT_TRUE(run(8, 900));
  EXPECT_EQ(wished_.size(), 8U);
}

}  // namespace
}  // namespace steward::state
