// Whether an old copy of a disk is told from an intact one, however often it was started, and an
// intact one from an old copy.
#include <gtest/gtest.h>

#include "server/ordering/testing/introduced_site.h"

namespace steward::ordering {
namespace {

using State = Readmission::State;

struct Kind {
  std::uint32_t peers;
  std::uint32_t faults;
  bool byzantine;
  bool by_reach = false;
};

// A site whose last server has voted, and was heard by all.
class Lived : public Site {
 public:
  explicit Lived(const Kind& kind)
      : Site(kind.peers, kind.faults, kind.byzantine, kind.by_reach), last(kind.peers - 1) {
    start_all();
    if (kind.by_reach) extend(last, 0, kInterval);  // farther than it stands
    run();
    vote(last, all_but(last));
  }

  void restart() {
    stop(last);
    start(last);
    run();
  }
  // So often, and nobody hears it.
  void start_unheard(int times) {
    const auto before = cut;
    for (const ServerIndex one : all_but(last)) cut.insert({one, last});
    for (int starts = 0; starts < times; ++starts) {
      start(last);
      run();
      tick(last);
      stop(last);
    }
    cut = before;
  }
  State state_when_asked() {
    start(last);
    run();
    tick(last);
    return state(last);
  }

  const ServerIndex last;
};

class Copies : public ::testing::TestWithParam<Kind> {};

constexpr int kStarts[] = {0, 1, 2, 5, 20};

TEST_P(Copies, LackVotesHoweverOftenTheyAreStarted) {
  for (const int starts : kStarts) {
    Lived site(GetParam());
    const Disk copy = site.disk(site.last);
    for (int votes = 0; votes < 3; ++votes) site.vote(site.last, site.all_but(site.last));
    site.put_disk(site.last, copy);
    site.start_unheard(starts);
    EXPECT_EQ(site.state_when_asked(), State::kLearning) << starts;
  }
}

// Of what it said in its last run those that answer have heard nothing but that it was to vote.
TEST_P(Copies, LackTheLastStartHoweverOftenTheyAreStarted) {
  for (const int starts : kStarts) {
    Lived site(GetParam());
    site.stop(site.last);
    const Disk copy = site.disk(site.last);
    site.restart();
    ASSERT_EQ(site.state(site.last), State::kVoting);
    site.put_disk(site.last, copy);
    site.start_unheard(starts);
    EXPECT_EQ(site.state_when_asked(), State::kLearning) << starts;
  }
}

TEST_P(Copies, OfNothingAreRecognisedHoweverOftenTheyAreStarted) {
  for (const int starts : kStarts) {
    Lived site(GetParam());
    site.wipe(site.last);
    site.start_unheard(starts);
    EXPECT_EQ(site.state_when_asked(), State::kLearning) << starts;
  }
}

TEST_P(Copies, AreWhatNoIntactDiskIsTakenFor) {
  for (const int starts : kStarts) {
    Lived site(GetParam());
    site.start_unheard(starts);
    EXPECT_EQ(site.state_when_asked(), State::kVoting) << starts;
    site.vote(site.last, site.all_but(site.last));
    site.stop(site.last);
    site.start_unheard(starts);
    EXPECT_EQ(site.state_when_asked(), State::kVoting) << starts;
    EXPECT_EQ(site.lost(site.last), 0U);
  }
}

// Server 0 hears of a run now and then only: of one that voted, and of one that never did.
TEST_P(Copies, AreWhatNoDiskIsTakenForByThoseThatWereAway) {
  for (const bool voted : {false, true}) {
    Lived site(GetParam());
    site.stop(site.last);
    if (!voted) {
      for (ServerIndex one = 1; one < site.last; ++one) site.cut.insert({one, site.last});
    }
    site.start(site.last);
    site.run();
    if (voted) site.vote(site.last, {0});
    site.cut = {{0, site.last}};
    for (int runs = 0; runs < 3; ++runs) {
      site.restart();
      site.declare_awaited_gone(site.last);
      ASSERT_EQ(site.state(site.last), State::kVoting);
      site.vote(site.last, {1});
    }
    site.cut.clear();
    site.tick(site.last);
    site.restart();
    EXPECT_EQ(site.state(site.last), State::kVoting) << voted;
    EXPECT_EQ(site.lost(site.last), 0U);
  }
}

// Disks as the program left them that knew no lines.
void age(Site& site) {
  for (ServerIndex server = 0; server < site.peers(); ++server) {
    Disk disk = site.disk(server);
    disk.own->clear_before();
    disk.own->clear_settled();
    disk.own->mutable_life()->clear_line();
    for (auto& [peer, life] : disk.peers) life.clear_line();
    site.put_disk(server, disk);
  }
}

TEST_P(Copies, OfAnOlderProgramAreToldFromItsIntactDisks) {
  for (const bool intact : {true, false}) {
    for (const int starts : kStarts) {
      Lived site(GetParam());
      const Disk copy = site.disk(site.last);
      site.restart();
      site.vote(site.last, site.all_but(site.last));
      if (!intact) site.put_disk(site.last, copy);
      age(site);
      site.start_unheard(starts);
      for (const ServerIndex one : site.all_but(site.last)) site.start(one);
      site.run();
      EXPECT_EQ(site.state_when_asked(), intact ? State::kVoting : State::kLearning) << starts;
      for (const ServerIndex one : site.all_but(site.last)) {
        site.declare_awaited_gone(one);
        EXPECT_EQ(site.state(one), State::kVoting);
      }
    }
  }
}

// The new program had started some of the servers, and they voted if they were enough.
TEST_P(Copies, AreWhatNoDiskOfAnOlderProgramIsTakenFor) {
  for (std::uint32_t started = 0; started < 1U << GetParam().peers; ++started) {
    Lived site(GetParam());
    site.restart();
    site.vote(site.last, site.all_but(site.last));
    age(site);
    std::set<ServerIndex> some;
    for (ServerIndex one = 0; one < site.peers(); ++one) {
      if ((started >> one & 1) != 0) some.insert(one);
    }
    for (int runs = 0; runs < 2; ++runs) {
      for (const ServerIndex one : some) site.start(one);
      site.run();
      for (const ServerIndex one : some) site.declare_awaited_gone(one);
      for (const ServerIndex one : some) {
        std::set<ServerIndex> others = some;
        others.erase(one);
        if (site.state(one) == State::kVoting) site.vote(one, others);
      }
      for (const ServerIndex one : some) site.stop(one);
    }
    site.start_all();
    for (ServerIndex one = 0; one < site.peers(); ++one) {
      EXPECT_EQ(site.state(one), State::kVoting) << started;
      EXPECT_EQ(site.lost(one), 0U) << started;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Sites, Copies,
                         ::testing::Values(Kind{4, 1, true}, Kind{7, 2, true},
                                           Kind{4, 1, true, true}, Kind{3, 1, false},
                                           Kind{5, 2, false}, Kind{4, 1, false}),
                         [](const auto& one) {
                           return (one.param.by_reach    ? "Steward"
                                   : one.param.byzantine ? "Pbft"
                                                         : "Paxos") +
                                  std::to_string(one.param.peers);
                         });

// Of the last run of server 3 server 0 alone has heard. The disk lacks that run, and the others
// have confirmed the next one.
class LacksARun : public ::testing::Test {
 protected:
  static Site recognised(bool byzantine) {
    Site site(4, 1, byzantine);
    site.start_all();
    const Disk copy = site.disk(3);
    site.stop(3);
    site.cut = {{1, 3}, {2, 3}};
    site.start(3);
    site.run();
    EXPECT_EQ(site.state(3), State::kAsking);
    site.put_disk(3, copy);
    site.cut = {{0, 3}};  // slow
    site.start(3);
    site.run();
    EXPECT_EQ(site.state(3), State::kVoting);
    site.cut.clear();
    return site;
  }
};

TEST_F(LacksARun, ThatNeverVotedAndIsHeardByAll) {
  for (const bool byzantine : {true, false}) {
    Site site = recognised(byzantine);
    site.tick(3);
    EXPECT_EQ(site.lost(3), 0U);
    site.vote(3, {0, 1, 2});
  }
}

// What server 0 truly says does not help a liar later.
TEST_F(LacksARun, ThatNeverVotedAndIsNotTalkedOutOfItsMemory) {
  Site site = recognised(true);
  site.tick(3);
  site.vote(3, {0, 1, 2});
  wire::Life invented;
  invented.set_incarnation(100);
  invented.set_count(100);
  site.refuse(1, 3, invented);
  EXPECT_EQ(site.state(3), State::kVoting);
}

// The copy is of the run that is on record. That it voted since server 0 alone has heard.
TEST(ACopy, ThatLacksVotesKnowsItHoweverLateItIsTold) {
  Site site(4, 1, false);
  site.start_all();
  const Disk copy = site.disk(3);
  site.vote(3, {0});
  site.put_disk(3, copy);
  site.cut = {{0, 3}};
  site.start(3);
  site.run();
  ASSERT_EQ(site.state(3), State::kVoting);
  for (int votes = 0; votes < 5; ++votes) site.vote(3, {1, 2});
  site.cut.clear();
  site.tick(3);
  EXPECT_EQ(site.state(3), State::kLearning);
}

// Messages overtake each other: it was asked by the number that the server had before.
TEST(ACopy, IsNotWhatALateAnswerTakesItsServerFor) {
  Site site(3, 1, false);
  site.start_all();
  site.wipe(2);
  site.start(2);
  site.run();
  ASSERT_EQ(site.state(2), State::kLearning);
  const std::uint64_t lost = site.lost(2);
  site.refuse(0, 2, site.own(2).life());
  EXPECT_EQ(site.lost(2), lost);
  site.stand(2, 0, 4 * kInterval);
  ASSERT_EQ(site.state(2), State::kVoting);
  site.refuse(0, 2, site.own(2).life());
  EXPECT_EQ(site.state(2), State::kVoting);
}

// --- three acceptors, of which two are a majority: one alone may know better

class OneKnows : public ::testing::Test {
 protected:
  // Only server 0 has heard of the last run of server 2, which its disk has forgotten.
  OneKnows() {
    site_.stop(2);
    const Disk copy = site_.disk(2);
    site_.cut = {{1, 2}};
    site_.restart();
    site_.declare_awaited_gone(2);
    site_.vote(2, {0});
    site_.put_disk(2, copy);
    site_.cut = {{0, 2}};
  }

  Lived site_{{3, 1, false}};
};

TEST_F(OneKnows, AndIsWaitedFor) {
  site_.start(2);
  site_.lose_patience(2);
  EXPECT_EQ(site_.state(2), State::kAsking);
  site_.cut.clear();
  site_.tick(2);
  EXPECT_EQ(site_.state(2), State::kLearning);
}

// An operator has wrongly declared it gone.
TEST_F(OneKnows, AndIsHeardHoweverLate) {
  for (int runs = 0; runs < 3; ++runs) {
    site_.restart();
    site_.declare_awaited_gone(2);
    ASSERT_EQ(site_.state(2), State::kVoting);
    for (int votes = 0; votes < 5; ++votes) site_.vote(2, {1});
  }
  site_.cut.clear();
  site_.tick(2);
  EXPECT_EQ(site_.state(2), State::kLearning);
}

// While another one is away its lives are of one line, of which only the count tells.
TEST(OneIsAway, AndACopyIsRecognisedHoweverOftenItIsStarted) {
  for (const int starts : kStarts) {
    Lived site({3, 1, false});
    site.cut = {{1, 2}};
    site.restart();
    site.declare_awaited_gone(2);
    site.vote(2, {0});
    const Disk copy = site.disk(2);
    for (int votes = 0; votes < 3; ++votes) site.vote(2, {0});
    site.put_disk(2, copy);
    site.start_unheard(starts);
    EXPECT_EQ(site.state_when_asked(), State::kLearning) << starts;
  }
}

// --- a new site

// All have introduced themselves, and none has an answer yet, when one loses its disk.
TEST(NewSite, ComesUpThoughOneForgetsAtOnce) {
  for (const Kind& kind : {Kind{3, 1, false}, Kind{5, 2, false}, Kind{4, 1, true}}) {
    Site site(kind.peers, kind.faults, kind.byzantine);
    for (ServerIndex server = 0; server < kind.peers; ++server) site.start(server);
    for (std::uint32_t hellos = kind.peers * (kind.peers - 1); hellos > 0; --hellos) site.step();
    for (ServerIndex server = 1; server < kind.peers; ++server) site.cut.insert({0, server});
    for (ServerIndex server = 2; server < kind.peers; ++server) site.cut.insert({1, server});
    site.run();
    site.cut.clear();
    site.wipe(0);
    site.start(0);
    for (int again = 0; again < 3; ++again) {
      for (ServerIndex server = 0; server < kind.peers; ++server) site.tick(server);
    }
    for (ServerIndex server = 1; server < kind.peers; ++server) {
      EXPECT_EQ(site.state(server), State::kVoting) << kind.peers;
    }
    EXPECT_EQ(site.state(0), State::kLearning);
    site.stand(0, 0, 4 * kInterval);
    EXPECT_EQ(site.state(0), State::kVoting);
  }
}

// Those that were never started know as little as those that have lost their disks, and together
// they are enough for a quorum.
TEST(NewSite, IsNotBegunAgainByThoseThatForget) {
  Site site(7, 3, false);
  const std::set<ServerIndex> forgetful = {0, 1, 2};
  for (const ServerIndex server : {0U, 1U, 2U, 3U, 4U}) site.start(server);
  site.run();
  for (const ServerIndex server : forgetful) site.wipe(server);
  for (const ServerIndex server : {3U, 4U}) site.stop(server);  // slow
  for (const ServerIndex server : {0U, 1U, 2U, 5U, 6U}) site.start(server);
  site.run();
  for (const ServerIndex server : forgetful) EXPECT_EQ(site.state(server), State::kAsking);
}

// --- two of five acceptors forget at once

// Servers 0, 3 and 4 were a quorum. 3 and 4 run on old copies, and 0 is slow: the others have heard
// nothing of it.
TEST(Forgetful, DoNotConfirmEachOther) {
  Site site(5, 2, false);
  site.start_all();
  const std::map<ServerIndex, Disk> copies = {{3, site.disk(3)}, {4, site.disk(4)}};
  site.vote(3, {0, 4});
  site.vote(4, {0, 3});
  for (const auto& [server, copy] : copies) site.put_disk(server, copy);
  site.cut = {{0, 3}, {0, 4}};
  for (const auto& [server, copy] : copies) site.start(server);
  site.run();
  for (const auto& [server, copy] : copies) EXPECT_EQ(site.state(server), State::kAsking);
  site.cut.clear();
  for (const auto& [server, copy] : copies) {
    site.tick(server);
    EXPECT_EQ(site.state(server), State::kLearning);
  }
}

// Servers 2, 3 and 4 were far ahead. What 3 says of itself now says nothing of what it was.
TEST(Forgetful, AreNoWitnessesOfEachOther) {
  Site site(5, 2, false);
  site.start_all();
  site.stand(2, 0, 10 * kInterval);
  for (const ServerIndex server : {3U, 4U}) site.roll_back(server);
  for (const ServerIndex server : {3U, 4U}) site.start(server);
  site.cut = {{2, 4}};
  site.run();
  for (int again = 0; again < 3; ++again) site.tick(4);
  ASSERT_EQ(site.state(4), State::kLearning);
  EXPECT_FALSE(site.own(4).bounded());
  site.cut.clear();
  site.tick(4);
  site.stand(4, 0, 10 * kInterval);
  EXPECT_EQ(site.own(4).stable_bound(), 14 * kInterval);
}

}  // namespace
}  // namespace steward::ordering
