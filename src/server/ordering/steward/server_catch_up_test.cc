#include "server/ordering/steward/server_catch_up.h"

#include <cstddef>
#include <set>
#include <utility>
#include <vector>

#include "protocol/steward/context.h"
#include "server/ordering/testing/backlog_votes.h"
#include "server/ordering/testing/part_test.h"
#include "server/step/timer.h"

namespace steward::ordering {
namespace {

// The server represents site 2, and fetches the checkpoint 1, which it can also reach by itself.
class ServerCatchUpTest : public PartTest {
 protected:
  ServerCatchUpTest() : PartTest({2, 0}, three_sites(WideProtocol::kSteward)) {
    EXPECT_TRUE(executor_.open({}).ok());
    executor_.replay();
    executor_.resume();
    wire::hierarchy::SiteMessage body;
    body.mutable_site_checkpoint()->set_sequence(1);
    catch_up_.on_site_message({1, 0}, site_message_of(1, body));
    catch_up_.on_fetch_target(1);
  }

  void hear_ordered(Sequence first, Sequence last) {
    for (Sequence n = first; n <= last; ++n) {
      catch_up_.on_site_message({0, 0}, proposal_by(0, 0, n, batch_));
      catch_up_.on_site_message({1, 0}, accept_by(1, 0, n, batch_));
    }
  }
  void reach_checkpoint() {
    executor_.step(
        hierarchy::Recalled{{proposal_by(0, 0, 1, batch_), accept_by(1, 0, 1, batch_)}, batch_});
    catch_up_.on_fetch_target(0);
  }
  void make_durable() {
    for (const step::TimerId id : std::exchange(box_.output().when_durable, {})) {
      catch_up_.on_timer(step::TimerName::of(id).number);
    }
  }
  // Returns the sites that the server asks for batches at its next tick.
  std::vector<SiteId> tick_after(Duration time) {
    box_.set_time(box_.now() + time);
    box_.output() = {};
    catch_up_.on_timer(1);
    std::vector<SiteId> asked;
    for (const step::Outgoing& request : take_sent(wire::KIND_HIERARCHY)) {
      if (request.to.at(0).site != 2) asked.push_back(request.to.at(0).site);
    }
    return asked;
  }
  wire::StatusReply shown() const {
    wire::StatusReply reply;
    catch_up_.add_status(reply);
    return reply;
  }

  const wire::BatchPtr batch_ = wire::make_batch({});
  const Sequence wide_window_ = epoch_.cluster.ordering.wide_window;
  BacklogInMemory store_;
  PromiseGuard guard_{epoch_, state_, gate_, start_wait_, box_};
  SiteMessages messages_{epoch_, signing_, signer_, box_};
  UpdatePool pool_{epoch_, state_, window_, transit_, box_};
  GlobalRenewals renewals_{epoch_, state_.application, state_, box_};
  BatchExecutor executor_{
      epoch_, {transit_, flow_, guard_, messages_, pool_, renewals_}, state_.all(), box_};
  ServerCatchUp catch_up_{epoch_, state_, &store_, executor_, box_};
};

TEST_F(ServerCatchUpTest, ShowsItsTargetAndEachNewVoteToItsSiteOnce) {
  EXPECT_EQ(take_sent(wire::KIND_SITE_WORD).size(), 1U);
  hear_ordered(1000, 1000);
  hear_ordered(1000, 1000);
  const std::vector<step::Outgoing> sent = take_sent(wire::KIND_SITE_WORD);
  ASSERT_EQ(sent.size(), 2U);
  EXPECT_EQ(sent[0].to, box_.others());
  EXPECT_EQ(sent[0].attachment, batch_);
}

TEST_F(ServerCatchUpTest, ExecutesAPortionForEachSyncAndThenEnds) {
  hear_ordered(2, 6 * wide_window_);
  EXPECT_TRUE(shown().backlog().is_fetching());
  EXPECT_EQ(shown().backlog().followed(), 6 * wide_window_);
  reach_checkpoint();
  catch_up_.finish_step();
  catch_up_.finish_step();
  EXPECT_EQ(state_.executed(), 1 + 4 * wide_window_);
  EXPECT_TRUE(catch_up_.suffices());
  make_durable();
  catch_up_.finish_step();
  EXPECT_EQ(state_.executed(), 6 * wide_window_);
  EXPECT_FALSE(shown().has_backlog());
  EXPECT_EQ(store_.bytes(), 0U);
  executor_.check_invariants();
}

TEST_F(ServerCatchUpTest, AsksAtOnceForANewGapThatAnEarlierAnswerHasShortened) {
  reach_checkpoint();
  catch_up_.finish_step();
  ASSERT_FALSE(shown().has_backlog());
  hear_ordered(1000, 1000);
  executor_.step(
      hierarchy::Recalled{{proposal_by(0, 0, 2, batch_), accept_by(1, 0, 2, batch_)}, batch_});
  EXPECT_EQ(tick_after(epoch_.cluster.timeouts.status_interval), std::vector<SiteId>{1});
}

TEST_F(ServerCatchUpTest, KeepsTheHistoryShortWithoutAStableCheckpoint) {
  const Sequence interval = epoch_.cluster.ordering.checkpoint_interval;
  const Sequence last = 8 * (interval + wide_window_);
  hear_ordered(2, last);
  reach_checkpoint();
  for (; catch_up_.suffices(); make_durable()) catch_up_.finish_step();
  EXPECT_EQ(state_.executed(), last);
  EXPECT_LE(executor_.core().progress().slots, last / 2);
}

TEST_F(ServerCatchUpTest, NeedsANewerStateIfTheBacklogDoubles) {
  const Sequence length = 2 * (wide_window_ + epoch_.cluster.ordering.checkpoint_interval);
  hear_ordered(2, length);
  reach_checkpoint();
  EXPECT_TRUE(catch_up_.suffices());
  hear_ordered(length + 1, 4 * length);
  EXPECT_FALSE(catch_up_.suffices());
}

TEST_F(ServerCatchUpTest, AsksASiteThatDoesNotLeadOnlyForAGap) {
  const Duration wait = epoch_.cluster.timeouts.retransmit;
  for (Sequence n = 2; n < 5; ++n) {
    hear_ordered(n, n);
    EXPECT_TRUE(tick_after(wait).empty());
  }
  hear_ordered(9, 9);
  EXPECT_EQ(tick_after(wait), std::vector<SiteId>{1});
  EXPECT_TRUE(tick_after(wait).empty());  // It is the turn of the next server.
}

TEST_F(ServerCatchUpTest, AsksNobodyWhileALongGapClosesFastEnough) {
  const Duration wait = epoch_.cluster.timeouts.retransmit;
  reach_checkpoint();
  hear_ordered(1000, 1000);
  for (Sequence n = 2; n < 200; n += wide_window_) {
    hear_ordered(n, n + wide_window_ - 1);
    EXPECT_TRUE(tick_after(wait).empty());
  }
  EXPECT_EQ(tick_after(wait), std::vector<SiteId>{1});
}

// A faulty server could supply the batches like this, while the core's requests are withheld.
TEST_F(ServerCatchUpTest, AsksEverySiteAlthoughSingleBatchesArrive) {
  reach_checkpoint();
  catch_up_.on_site_message({2, 1}, accept_by(1, 0, 1000, batch_));
  std::set<SiteId> asked;
  for (Sequence n = 2; n < 12; ++n) {
    hear_ordered(n, n);
    for (int i = 0; i < 2; ++i) {
      for (const SiteId site : tick_after(epoch_.cluster.timeouts.retransmit)) asked.insert(site);
    }
  }
  EXPECT_EQ(asked, (std::set<SiteId>{0, 1}));
}

TEST_F(ServerCatchUpTest, AsksAlthoughEmptyBatchesArriveBeforeALargeOne) {
  reach_checkpoint();
  catch_up_.finish_step();
  const wire::BatchPtr large = wire::make_batch({Bytes(300'000, 'v')});
  catch_up_.on_site_message({0, 0}, proposal_by(0, 0, 1000, large));
  std::size_t requests = 0;
  for (Sequence n = 2; n < 60; ++n) {
    hear_ordered(n, n);
    for (int i = 0; i < 19; ++i) requests += tick_after(100ms).size();
  }
  EXPECT_GE(requests, 5U);  // At least one for each part of the gap.
}

// A server of the leader site knows of a window of Proposals while they wait for a slow link.
TEST_F(ServerCatchUpTest, AsksNobodyWhileEarlyProposalsAreOrderedFastEnough) {
  constexpr Sequence kInFlight = 6;
  reach_checkpoint();
  catch_up_.finish_step();
  const wire::BatchPtr large = wire::make_batch({Bytes(300'000, 'v')});
  for (Sequence n = 2; n < 30; ++n) {
    catch_up_.on_site_message({0, 0}, proposal_by(0, 0, n, large));
    if (n <= kInFlight) continue;
    for (int i = 0; i < 5; ++i) EXPECT_TRUE(tick_after(100ms).empty());
    const Sequence next = state_.executed() + 1;
    executor_.step(
        hierarchy::Recalled{{proposal_by(0, 0, next, large), accept_by(1, 0, next, large)}, large});
  }
}

// Each answer of the faulty source is full, and ends with a new batch beyond the gap.
TEST_F(ServerCatchUpTest, AsksAnotherSiteAlthoughASourceKeepsAnswering) {
  reach_checkpoint();
  catch_up_.finish_step();
  hear_ordered(1000, 1000);
  const Sequence answer = wide_window_ + hierarchy::kWindowSlack;
  std::set<SiteId> asked;
  for (Sequence sent = 1; sent < 200; ++sent) {
    for (const SiteId site : tick_after(300ms)) asked.insert(site);
    const Sequence n = sent % answer == 0 ? 1000 + sent : 1000;
    hierarchy::Message ordered;
    ordered.from = {1, 0};
    ordered.batch = batch_;
    ordered.body.mutable_ordered();
    ordered.sites = {proposal_by(0, 0, n, batch_), accept_by(1, 0, n, batch_)};
    catch_up_.on_ordered(ordered);
  }
  EXPECT_EQ(asked, (std::set<SiteId>{0, 1}));
}

TEST_F(ServerCatchUpTest, TakesTurnsWithinTheWindowOnlyForLargeBatches) {
  const Duration wait = epoch_.cluster.timeouts.retransmit;
  reach_checkpoint();
  catch_up_.finish_step();
  hear_ordered(3, 3);
  EXPECT_TRUE(tick_after(wait).empty());
  catch_up_.on_site_message({0, 0}, proposal_by(0, 0, 4, wire::make_batch({Bytes(16'000, 'v')})));
  EXPECT_FALSE(shown().has_backlog());
  EXPECT_EQ(tick_after(wait), std::vector<SiteId>{1});
  EXPECT_TRUE(tick_after(wait).empty());
}

TEST_F(ServerCatchUpTest, KeepsTheEarlierBatchesAfterItGivesUpAFetch) {
  reach_checkpoint();
  catch_up_.finish_step();
  catch_up_.on_fetch_target(100);
  hear_ordered(101, 101);
  catch_up_.on_fetch_target(0);
  hear_ordered(2, 100);
  EXPECT_EQ(shown().backlog().followed(), 101U);
}

}  // namespace
}  // namespace steward::ordering
