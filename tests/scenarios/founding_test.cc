// A cluster serves nothing before its founding, and no second founding admits a store
// (docs/protocols/state-loss.md#founding). The scenarios take the operator's steps themselves.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "protocol/epochs/tickets.h"
#include "state_loss.h"

namespace steward::sim {
namespace {

class NewCluster : public StateLossCase {
 protected:
  void begin(ClusterConfig config) {
    WorldOptions options;
    options.is_founded = false;
    make(std::move(config), options);
    for (const epochs::Member& member : epochs::voters_of(world_->chain().current())) {
      voters_.push_back(member.id);
    }
    world_->run_for(1s);
  }

  // The reply is empty if the server gives none.
  wire::FoundingReply ask(ServerId id, const wire::Founding& founding = {}) {
    const auto reply = std::make_shared<wire::FoundingReply>();
    world_->epoch_driver().ask_to_found(0, world_->machine(id).key(), founding,
                                        [reply](auto heard) { *reply = std::move(heard); });
    world_->run_for(150ms);
    return *reply;
  }
  wire::Founding collect_tickets() {
    wire::Founding list;
    for (const ServerId id : voters_) *list.add_tickets() = ask(id).ticket();
    return list;
  }
  // A server gives its signature to the request after the one that it has stored.
  Bytes signature_of(ServerId id, const wire::Founding& list) {
    (void)ask(id, list);
    return ask(id, list).signature();
  }
  wire::Founding collect_signatures(const wire::Founding& list) {
    wire::Founding with_signatures = list;
    for (const ServerId id : voters_) with_signatures.add_signatures(signature_of(id, list));
    return with_signatures;
  }
  void deliver(const wire::Founding& list, const Servers& servers) {
    for (const ServerId id : servers) (void)ask(id, list);
  }
  bool await_founding(const Servers& servers) {
    return std::ranges::all_of(
        servers, [this](ServerId id) { return status(id).quarantine().awaits_founding(); });
  }
  void expect_service() {
    ASSERT_TRUE(come_to_vote(voters_));
    ASSERT_TRUE(acknowledges(0));
    expect_acknowledged_writes_at(0);
    expect_one_history();
  }

  Servers voters_;
};

class FoundingOf : public NewCluster, public testing::WithParamInterface<NamedCluster> {
 protected:
  void SetUp() override { begin(GetParam().config); }
};

INSTANTIATE_TEST_SUITE_P(
    Clusters, FoundingOf,
    testing::Values(NamedCluster{"OneServer", test_cluster(1, 1, LocalProtocol::kSingle)},
                    NamedCluster{"OneSite", test_cluster(1, 4)},
                    NamedCluster{"OneTrustedSite", test_cluster(1, 3, LocalProtocol::kTrusted)},
                    NamedCluster{"ThreeSites", cluster_around(2, LocalProtocol::kPaxos)},
                    NamedCluster{"Steward", three_steward_sites()}),
    testing::PrintToStringParamName());

TEST_P(FoundingOf, ComesBeforeAnyWriteOrRead) {
  bool has_read = false;
  world_->clients(0).query(request_of({"DBSIZE"}, false),
                           [&has_read](const Result<Bytes>& read) { has_read = read.ok(); });
  const wire::Founding list = collect_signatures(collect_tickets());
  EXPECT_TRUE(stays_stopped(voters_));
  EXPECT_TRUE(await_founding(voters_));
  EXPECT_EQ(world_->checker().agreed(), 0U);
  EXPECT_FALSE(has_read);
  deliver(list, voters_);
  expect_service();
  EXPECT_TRUE(has_read);
}

// The list admits the tokens. It names runs that have ended, so the servers confirm each other.
TEST_P(FoundingOf, SurvivesARestartAfterEachStep) {
  const wire::Founding tickets = collect_tickets();
  cut_power(everybody());
  const wire::Founding list = collect_signatures(tickets);
  cut_power(everybody());
  EXPECT_EQ(ask(voters_.back()).signature(), *list.signatures().rbegin());
  deliver(list, voters_);
  cut_power(everybody());
  expect_service();
}

TEST_P(FoundingOf, IsPassedOnToThoseThatHaveSigned) {
  deliver(collect_signatures(collect_tickets()), {voters_.front()});
  expect_service();
}

using Founding = NewCluster;

TEST_F(Founding, NeedsNoExecutor) {
  begin(test_cluster(1, 3, LocalProtocol::kTrusted));
  const Servers executors{{0, 3}, {0, 4}, {0, 5}};
  strike<Crash>(executors);
  deliver(collect_signatures(collect_tickets()), voters_);
  EXPECT_TRUE(within(5s, [this] { return !status({0, 2}).has_quarantine(); }));
  strike<Restart>(executors);
  expect_service();
}

TEST_F(Founding, WaitsForAMissingVoter) {
  begin(test_cluster(1, 4));
  const wire::Founding tickets = collect_tickets();
  world_->inject(Crash{{0, 3}});
  wire::Founding of_quorum = tickets;
  of_quorum.mutable_tickets()->RemoveLast();
  EXPECT_EQ(signature_of({0, 0}, of_quorum), "");
  wire::Founding incomplete = collect_signatures(tickets);
  deliver(incomplete, voters_);
  incomplete.mutable_signatures()->RemoveLast();
  deliver(incomplete, voters_);
  EXPECT_TRUE(stays_stopped(voters_));
  EXPECT_TRUE(await_founding({{0, 0}, {0, 1}, {0, 2}}));

  world_->inject(Restart{{0, 3}});
  deliver(collect_signatures(tickets), voters_);
  expect_service();
}

// The founding confirms the other sites' runs, so they need no statement.
TEST_F(Founding, ReachesASiteThatStoppedAfterSigningWhenItReturns) {
  begin(three_steward_sites());
  const wire::Founding list = collect_signatures(collect_tickets());
  strike<Crash>(members_of(2));
  deliver(list, voters_);
  ASSERT_TRUE(orders(20));
  strike<Restart>(members_of(2));
  ASSERT_TRUE(come_to_vote(members_of(2)));
  EXPECT_EQ(epoch(), 0U);
  expect_to_stand_in_for(1, 2);
}

// The two lists name different runs of server 2.
TEST_F(Founding, SignsNoSecondListAndBeginsAgainOnErasedStores) {
  begin(test_cluster(1, 3, LocalProtocol::kPaxos));
  const wire::Founding first = collect_tickets();
  cut_power({{0, 2}});
  const wire::Founding second = collect_tickets();
  const Bytes signature = signature_of({0, 0}, first);
  ASSERT_NE(signature, "");
  cut_power({{0, 0}});
  const wire::Founding split = collect_signatures(second);
  EXPECT_EQ(split.signatures(0), signature);
  EXPECT_EQ(ask({0, 0}).founding().SerializeAsString(), first.SerializeAsString());
  deliver(split, voters_);
  EXPECT_TRUE(stays_stopped(voters_));

  strike<Wipe>(voters_);
  strike<Restart>(voters_);
  deliver(collect_signatures(collect_tickets()), voters_);
  expect_service();
}

// A slow second command has the old ticket of server 0, and gets new ones from two wiped stores.
// Those two would be a majority.
TEST_F(Founding, IsNotRepeatedBesideAUsedStore) {
  begin(test_cluster(1, 3, LocalProtocol::kPaxos));
  const wire::Founding first = collect_signatures(collect_tickets());
  deliver(first, voters_);
  ASSERT_TRUE(acknowledges(0));
  const Servers wiped{{0, 1}, {0, 2}};
  strike<Wipe>(wiped);
  strike<Restart>(wiped);
  deliver(first, wiped);
  wire::Founding tickets = collect_tickets();
  *tickets.mutable_tickets(0) = first.tickets(0);
  const wire::Founding second = collect_signatures(tickets);
  EXPECT_EQ(second.signatures(0), "");
  EXPECT_NE(second.signatures(1), "");
  EXPECT_FALSE(ask({0, 0}).is_unused());
  deliver(second, voters_);
  EXPECT_TRUE(stays_stopped(wiped));
  EXPECT_TRUE(ask_for_readmission(wiped, wire::QUARANTINE_EMPTY));
  EXPECT_FALSE(await_founding({{0, 1}}));
}

}  // namespace
}  // namespace steward::sim
