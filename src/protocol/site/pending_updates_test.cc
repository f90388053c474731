#include "protocol/site/pending_updates.h"

#include <gtest/gtest.h>

#include "wire/client.pb.h"

namespace steward::site {
namespace {

constexpr SiteId kSelf = 1;
using Added = PendingUpdates::Added;

Bytes update(std::uint64_t session, std::size_t bytes = 10) {
  wire::Update inner;
  inner.set_client("client");
  inner.set_session(session);
  inner.set_timestamp(1);
  inner.set_payload(Bytes(bytes, 'x'));
  wire::SignedUpdate outer;
  outer.set_update(inner.SerializeAsString());
  return outer.SerializeAsString();
}
UpdateKey key(std::uint64_t session) { return {"client", session, 1}; }

Added add(PendingUpdates& pending, std::uint64_t session, SiteId from, bool late,
          std::size_t bytes = 10) {
  return pending.add(key(session), update(session, bytes), from, late);
}

// It is the same after a snapshot.
void renew(PendingUpdates& pending) {
  wire::MachinePage page;
  pending.collect(page);
  PendingUpdates again(kSelf);
  ASSERT_TRUE(again.load(page));
  wire::MachinePage other;
  again.collect(other);
  EXPECT_EQ(page.SerializeAsString(), other.SerializeAsString());
  pending = again;
}

TEST(PendingUpdates, ThoseThatAreLateComeFirst) {
  PendingUpdates pending(kSelf);
  EXPECT_EQ(add(pending, 1, kSelf, false), Added::kNew);
  EXPECT_EQ(add(pending, 2, kSelf, false), Added::kNew);
  EXPECT_EQ(add(pending, 3, 0, true), Added::kNew);
  EXPECT_EQ(add(pending, 2, 0, true), Added::kKnown);
  renew(pending);
  EXPECT_EQ(pending.take(10, 1 << 20), (std::vector<Bytes>{update(3), update(2), update(1)}));
  EXPECT_TRUE(pending.empty());
  EXPECT_EQ(add(pending, 2, kSelf, false), Added::kKnown) << "it is proposed";
  pending.forget(key(2));
  EXPECT_EQ(add(pending, 2, kSelf, false), Added::kNew);
}

TEST(PendingUpdates, LateUpdatesTakeTurnsWithTheOlderOnesThatTheyOvertake) {
  PendingUpdates pending(kSelf);
  for (const std::uint64_t session : {1U, 2U, 3U}) add(pending, session, kSelf, false);
  for (std::uint64_t session = 11; session <= 19; ++session) add(pending, session, 0, true);
  add(pending, 4, kSelf, false);  // It is younger than all late ones, so none overtakes it.
  for (const auto& [first, second] :
       {std::pair{11U, 12U}, {1, 2}, {13, 14}, {3, 15}, {16, 17}, {18, 19}}) {
    EXPECT_EQ(pending.take_in_turns(2, 1 << 20), (std::vector{update(first), update(second)}));
    renew(pending);
  }
  EXPECT_EQ(pending.waiting(), std::vector{update(4)});
}

TEST(PendingUpdates, SmallLateUpdatesGetEverySecondBatchBesideLargeOnes) {
  PendingUpdates pending(kSelf);
  for (const std::uint64_t session : {1U, 2U, 3U}) add(pending, session, kSelf, false, 200);
  for (std::uint64_t session = 11; session <= 99; ++session) add(pending, session, 0, true);
  const std::size_t max_bytes = 10 * update(11).size();
  for (const std::uint64_t session : {1U, 2U, 3U}) {
    EXPECT_EQ(pending.take_in_turns(100, max_bytes).size(), 10U);
    EXPECT_EQ(pending.take_in_turns(100, max_bytes).front(), update(session, 200));
  }
}

TEST(PendingUpdates, WhatWasProposedInVainWaitsAgain) {
  PendingUpdates pending(kSelf);
  add(pending, 1, kSelf, false);
  (void)pending.take(10, 1 << 20);
  pending.put_back(key(1), update(1));
  pending.put_back(key(1), update(1));
  pending.put_back(key(2), update(2));  // another site's
  renew(pending);
  EXPECT_EQ(pending.take(10, 1 << 20), std::vector<Bytes>{update(1)});
}

TEST(PendingUpdates, TakesOneAtLeastAndNoMoreThanFits) {
  PendingUpdates pending(kSelf);
  for (std::uint64_t session = 1; session <= 3; ++session) add(pending, session, kSelf, false, 100);
  EXPECT_EQ(pending.take(10, 1).size(), 1U);
  EXPECT_EQ(pending.take(1, 1 << 20).size(), 1U);
  EXPECT_EQ(pending.take(10, 1 << 20).size(), 1U);
}

TEST(PendingUpdates, OthersAreToldOfFewAtATime) {
  PendingUpdates pending(kSelf);
  for (std::uint64_t session = 1; session <= 100; ++session) add(pending, session, kSelf, true);
  add(pending, 101, 0, true);
  EXPECT_EQ(pending.to_tell().size(), 64U);
  renew(pending);
  EXPECT_TRUE(pending.to_tell().empty());
  for (std::uint64_t session = 1; session <= 10; ++session) pending.forget(key(session));
  EXPECT_EQ(pending.to_tell().size(), 10U);
  pending.tell_again();
  EXPECT_EQ(pending.to_tell().size(), 64U);
}

TEST(PendingUpdates, AnotherSiteFillsItsOwnShareOnly) {
  PendingUpdates pending(kSelf);
  std::uint64_t session = 0;
  while (add(pending, ++session, 0, true, 1000) == Added::kNew) {
  }
  EXPECT_EQ(session, 257U);
  EXPECT_EQ(add(pending, 1000, 0, true), Added::kFull);
  EXPECT_EQ(add(pending, 1000, 2, true), Added::kNew);
  EXPECT_EQ(add(pending, 1001, kSelf, true), Added::kNew);
  pending.forget(key(1));
  EXPECT_EQ(add(pending, 1002, 0, true), Added::kNew);
}

// Where others forward all that their clients ask for: a flood takes up nobody else's room.
TEST(PendingUpdates, EachSiteMayHaveAFullShare) {
  PendingUpdates::Limits limits;
  limits.own = limits.other = {1000, 1 << 20};
  limits.all = {3000, 3 << 20};
  PendingUpdates pending(kSelf, limits);
  std::uint64_t session = 0;
  for (const SiteId site : {SiteId{0}, kSelf, SiteId{2}}) {
    for (int i = 0; i < 1000; ++i) ASSERT_EQ(add(pending, ++session, site, false), Added::kNew);
    EXPECT_EQ(add(pending, ++session, site, false), Added::kFull);
  }
}

TEST(PendingUpdates, WhatWaitsGoesToTheLeaderSiteAndAtLastAccusesIt) {
  PendingUpdates pending(kSelf);
  add(pending, 1, 0, true);
  EXPECT_TRUE(pending.tick(5, 4).to_leader.empty());
  renew(pending);
  EXPECT_EQ(pending.tick(5, 4).to_leader.size(), 1U);
  EXPECT_TRUE(pending.tick(5, 4).to_leader.empty());
  EXPECT_FALSE(pending.tick(5, 4).starved) << "nothing else is executed either";
  EXPECT_TRUE(pending.tick(6, 4).starved);
  EXPECT_FALSE(pending.tick(7, 4).starved) << "a new leader has its time";
}

// Returns how many updates go to the leader site in four ticks during which nothing is executed.
std::size_t relayed_in_stalled_round(PendingUpdates& pending, bool is_link_busy) {
  std::size_t relayed = 0;
  for (int tick = 0; tick < 4; ++tick) {
    relayed += pending.tick(5, 12, 0, is_link_busy).to_leader.size();
    renew(pending);
  }
  return relayed;
}

TEST(PendingUpdates, ABusyLinkGetsEachUpdateOnceAndThenOnlyTheFirst) {
  PendingUpdates pending(kSelf);
  for (std::uint64_t session = 1; session <= 10; ++session) add(pending, session, 0, true);
  EXPECT_EQ(relayed_in_stalled_round(pending, true), 10U);
  EXPECT_EQ(relayed_in_stalled_round(pending, true), 1U);
  EXPECT_EQ(relayed_in_stalled_round(pending, false), 10U);
  pending.new_leader();
  EXPECT_EQ(relayed_in_stalled_round(pending, true), 10U);
}

TEST(PendingUpdates, ABusyLinkDoesNotExcuseAnUnfairLeaderSite) {
  PendingUpdates pending(kSelf);
  for (std::uint64_t session = 1; session <= 2; ++session) add(pending, session, 0, true);
  std::size_t relayed = 0;
  for (Sequence committed = 1; committed <= 12; ++committed) {
    const PendingUpdates::Tick tick = pending.tick(committed, 12, 0, true);
    EXPECT_EQ(tick.starved, committed == 12);
    relayed += tick.to_leader.size();
  }
  EXPECT_EQ(relayed, 6U);
}

TEST(PendingUpdates, ALeaderSiteGetsARecentCopyBeforeItIsBlamed) {
  for (std::uint32_t patience = 3; patience <= 12; ++patience) {
    PendingUpdates pending(kSelf);
    for (std::uint64_t session = 1; session <= 2; ++session) add(pending, session, 0, true);
    for (int tick = 0; tick < 16; ++tick) pending.tick(0, patience, 0, true);
    std::size_t copies = 0;
    for (Sequence tick = 0;; ++tick) {
      const auto passed = pending.tick(tick < 4 ? 0 : tick, patience, 0, true);
      if (passed.starved) break;
      for (const Bytes& one : passed.to_leader) copies += one == update(2) ? 1U : 0U;
    }
    EXPECT_GT(copies, 0U) << patience;
  }
}

TEST(PendingUpdates, LeadersThatChangeAtEachTickDoNotHideIt) {
  PendingUpdates pending(kSelf);
  add(pending, 1, kSelf, false);
  int passed_on = 0;
  for (int tick = 0; tick < 10; ++tick) {
    pending.new_leader();
    if (!pending.tick(5, 4).to_leader.empty()) ++passed_on;
  }
  EXPECT_GE(passed_on, 3);
}

TEST(PendingUpdates, TheOldestOfAClientHaveRoomAtTheLeaderAndOnlyTheyAreOwed) {
  PendingUpdates leader(kSelf, {.client = PendingUpdates::Load{1, 1 << 20}});
  PendingUpdates follower(kSelf, {.client = PendingUpdates::Load{100, 1 << 20}});
  EXPECT_EQ(add(leader, 1000, kSelf, false), Added::kNew);
  for (std::uint64_t session = 1; session <= 65; ++session) {
    EXPECT_EQ(add(follower, session, kSelf, false), Added::kNew);
    EXPECT_EQ(add(leader, session, kSelf, false), Added::kFull);
  }
  EXPECT_TRUE(follower.tick(1, 3).overdue.empty());
  for (const Bytes& one : follower.tick(2, 3).overdue) {
    EXPECT_TRUE(leader.hurry(*update_key(one), one, 1));
  }
  EXPECT_FALSE(leader.hurry(key(65), update(65), 1));
  for (const Bytes& one : leader.take(64, 1 << 20)) follower.forget(*update_key(one));
  EXPECT_EQ(follower.waiting(), std::vector<Bytes>{update(65)});
  EXPECT_TRUE(leader.hurry(key(65), update(65), 1));
  EXPECT_FALSE(follower.tick(3, 3).starved);
  EXPECT_FALSE(follower.tick(4, 3).starved);
  EXPECT_TRUE(follower.tick(5, 3).starved);
}

}  // namespace
}  // namespace steward::site
