// All servers of a site come back on empty disks, or on old copies: the site takes the state of the
// others, and counts again once they have let it (docs/protocols/state-loss.md#recovering-a-site).
#include <gtest/gtest.h>

#include "client/client.h"
#include "protocol/site/site_vote.h"
#include "service/request/kv.pb.h"
#include "sim/testing/clusters.h"
#include "sim/testing/violations.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

using Disks = DiskFaults::Disks;

class DeafToFirstSite final : public Strategy {
 public:
  std::string name() const override { return "deaf to the first site"; }
  Frame receive(const Scene& /*scene*/, ServerId /*from*/, Frame frame) override {
    wire::Envelope envelope;
    wire::SiteData data;
    const bool of_a_site = envelope.ParseFromString(*frame) &&
                           envelope.kind() == wire::KIND_SITE_DATA &&
                           data.ParseFromString(envelope.body());
    return of_a_site && data.site() == 0 ? nullptr : frame;
  }
};

bool carries_start_event(const wire::Envelope& envelope) {
  const auto batch = wire::decode_batch(envelope.attachment());
  return batch && std::ranges::any_of((*batch)->items, [](const Bytes& item) {
           wire::LmEvent event;
           return event.ParseFromString(item) &&
                  event.timeout().timer() == site::timer_of(site::SiteVote::kStart);
         });
}

class LostSite : public testing::Test {
 protected:
  void make(ClusterConfig config, std::uint64_t seed = 1, std::uint32_t rules = kNewestRules) {
    config.ordering.wide_checkpoint_interval = 8;
    WorldOptions options;
    options.seed = seed;
    options.rules = rules;
    options.workload.users = 1;
    options.workload.think = 200ms;
    world_ = *World::make(config, options);
    world_->start_clients();
    world_->run_for(1s);
  }

  SiteId sites() const { return static_cast<SiteId>(world_->config().sites.size()); }
  template <class Fault>
  void all_of(SiteId site) {
    for (const auto& [id, machine] : world_->machines()) {
      if (id.site == site) world_->inject(Fault{id});
    }
  }
  // Of its last server, which never lies here.
  wire::StatusReply status(SiteId site) {
    const auto servers = static_cast<ServerIndex>(world_->config().sites[site].servers.size());
    return world_->machine({site, servers - 1}).server().status();
  }
  bool within(Duration bound, const std::function<bool()>& condition) {
    const Duration end = world_->now() + bound;
    while (!condition() && world_->now() < end) world_->run_for(50ms);
    return condition();
  }
  testing::AssertionResult comes_to(SiteId site, wire::SiteSilence silence, Duration bound = 60s) {
    if (within(bound, [&] { return status(site).site_silence() == silence; }))
      return testing::AssertionSuccess();
    testing::AssertionResult failure = testing::AssertionFailure();
    for (const auto& [id, machine] : world_->machines()) {
      if (id.server > 0 || !machine->running()) continue;
      const wire::StatusReply now = machine->server().status();
      failure << "\nsite " << id.site << ": silence " << now.site_silence() << ", view "
              << now.wide_view() << (now.wide_changing() ? " to come" : "") << ", sequence "
              << now.sequence();
    }
    return failure;
  }
  bool serves(SiteId site) {
    const auto& answers = world_->clients(site).update_latencies();
    const std::size_t before = answers.size();
    return within(120s, [&] { return answers.size() >= before + 5; });
  }
  void forget_and_learn(SiteId site, Disks disks) {
    world_->disk_faults().lose_site(site, disks);
    ASSERT_TRUE(comes_to(site, wire::SITE_LEARNS));
    ASSERT_TRUE(comes_to(site, wire::SITE_VOTES));
  }
  // It is needed for a quorum once F others are gone.
  void expect_to_count(SiteId site) {
    for (SiteId gone = 1; gone <= world_->config().site_faults; ++gone) {
      all_of<Crash>((site + gone) % sites());
    }
    EXPECT_TRUE(serves(site));
  }
  void expect_one_history() {
    world_->heal();
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(120s));
  }
  // Site 2 is off while writes are acknowledged, and site 1 forgets them. Site 0, which alone has
  // them, goes off `overlap` after that one is back, and site 2 comes on.
  void leave_only_those_that_do_not_know(Disks disks, Duration overlap) {
    all_of<Crash>(2);
    world_->run_for(500ms);
    all_of<Backup>(1);
    ASSERT_TRUE(serves(0));
    world_->disk_faults().lose_site(1, disks);
    world_->run_for(overlap);
    all_of<Crash>(0);
    all_of<Restart>(2);
    world_->run_for(30s);
  }
  // In the backup, only the leader has one batch, while all have voted for the next ones. The
  // restored site drops that batch, and so assigns other wide-area sequence numbers to the later
  // updates.
  void restore_unfinished_batches(ClusterConfig config, bool forwarder_lags) {
    config.ordering.optimised = false;  // Each update has its own batch.
    make(config);
    world_->stop_clients();
    ASSERT_TRUE(world_->settle(60s));
    all_of<Crash>(2);
    const Sequence dropped = status(0).local_committed() + 1;
    world_->network().lose([dropped](ServerId from, ServerId /*to*/, const Bytes& frame) {
      wire::Envelope envelope;
      wire::AgreementMessage body;
      return from.site == 0 && envelope.ParseFromString(frame) &&
             envelope.kind() == wire::KIND_AGREEMENT && body.ParseFromString(envelope.body()) &&
             (body.pre_prepare().sequence() == dropped || body.proposal().sequence() == dropped);
    });
    for (const char* key : {"a", "b", "c"}) {
      kv::Request request;
      kv::Command& command = *request.add_commands();
      for (const char* word : {"SET", key, "value"}) command.add_args(word);
      world_->clients(0).submit(request.SerializeAsString(), [](const auto& /*result*/) {});
    }
    world_->run_for(50ms);
    all_of<Backup>(0);
    world_->network().lose({});
    const Sequence before = status(1).sequence();
    world_->run_for(2s);
    ASSERT_EQ(status(1).sequence(), before + 3);
    world_->disk_faults().lose_site(0, Disks::kDeclaredBackups);
    // The old leader is still the forwarder, but has no say in the next view.
    world_->network().lose([forwarder_lags](ServerId from, ServerId to, const Bytes& frame) {
      wire::Envelope envelope;
      if (!envelope.ParseFromString(frame)) return false;
      if (forwarder_lags && to == ServerId{0, 0} && carries_start_event(envelope)) return true;
      return from == ServerId{0, 0} &&
             (envelope.kind() == wire::KIND_AGREEMENT || envelope.kind() == wire::KIND_VIEW_CHANGE);
    });
    all_of<Restart>(2);
    EXPECT_TRUE(comes_to(0, wire::SITE_LEARNS));
    world_->run_for(1s);
    world_->network().lose({});
    expect_one_history();
  }

  std::unique_ptr<World> world_;
};

TEST_F(LostSite, DoesNotGoOnWithAnotherThatMissedWhatItForgot) {
  for (const auto& [disks, overlap] :
       {std::pair{Disks::kEmpty, 1s}, {Disks::kEmpty, 0s}, {Disks::kBackups, 1s}}) {
    make(test_cluster(3, 4));
    leave_only_those_that_do_not_know(disks, overlap);
    EXPECT_EQ(status(1).site_silence(), wire::SITE_LEARNS);
    all_of<Restart>(0);
    EXPECT_TRUE(comes_to(1, wire::SITE_VOTES));
    expect_one_history();
  }
}

TEST_F(LostSite, SendsNothingFromBatchesThatWereUnfinishedInItsBackup) {
  restore_unfinished_batches(test_cluster(3, 4), false);
  restore_unfinished_batches(test_cluster(3, 3, LocalProtocol::kPaxos), false);
}

TEST_F(LostSite, SendsNothingThroughAForwarderThatHasMissedTheStartEvent) {
  restore_unfinished_batches(test_cluster(3, 4), true);
  restore_unfinished_batches(test_cluster(3, 3, LocalProtocol::kPaxos), true);
}

// The other servers' start wait may never end then, so their messages must not depend on it.
TEST_F(LostSite, CountsAgainIfAServerFailsJustAfterTheStartEvent) {
  for (const ServerIndex server : {0U, 1U}) {
    make(test_cluster(3, 3, LocalProtocol::kPaxos));
    all_of<Backup>(1);
    world_->disk_faults().lose_site(1, Disks::kDeclaredBackups);
    world_->run_for(200ms);
    world_->inject(Crash{{1, server}});
    world_->run_for(15s);
    expect_to_count(1);
    expect_one_history();
  }
}

TEST_F(LostSite, AndOneThatIsFarBehindTakeTheStateOfOneThatHasRestarted) {
  ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle);
  config.ordering.checkpoint_interval = 4;
  config.ordering.local_window = 2;
  make(config);
  all_of<Crash>(2);
  // No log leads through the last wide checkpoint any more.
  ASSERT_TRUE(
      within(120s, [&] { return status(0).sequence() > 100 && status(0).sequence() % 8 == 4; }));
  world_->disk_faults().lose_site(1, Disks::kEmpty);
  all_of<Crash>(0);
  world_->heal();
  ASSERT_TRUE(comes_to(1, wire::SITE_LEARNS));
  EXPECT_TRUE(comes_to(1, wire::SITE_VOTES));
  expect_one_history();
}

TEST_F(LostSite, SignsWithSharesThatWereRenewedAndRenewsThemAgain) {
  for (const Disks disks : {Disks::kEmpty, Disks::kBackups}) {
    ClusterConfig config = test_cluster(3, 4);
    config.crypto.scheme = "bls12-381";
    config.crypto.refresh_interval = 3s;
    make(config);
    ASSERT_TRUE(within(10s, [&] { return status(1).own_share_epoch() == 1; }));
    world_->run_for(2s);
    all_of<Backup>(1);
    ASSERT_TRUE(within(10s, [&] { return status(1).own_share_epoch() == 3; }));
    world_->run_for(500ms);
    forget_and_learn(1, disks);
    EXPECT_TRUE(within(10s, [&] { return status(1).own_renewed_epoch() > 3; }));
    expect_to_count(1);
    expect_one_history();
  }
}

// What that is for; and a new program alone changes no step of a site.
TEST_F(LostSite, ByOlderRulesMakesASecondHistory) {
  expect_violation("");  // A second history breaks many promises.
  make(test_cluster(3, 1, LocalProtocol::kSingle), 1, 1);
  leave_only_those_that_do_not_know(Disks::kBackups, 1s);
  EXPECT_EQ(status(1).site_silence(), wire::SITE_VOTES);
}

TEST_F(LostSite, WaitsForTheSiteThatKnowsBetterHoweverOftenItIsStarted) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  world_->inject(CutSite{2, true});
  world_->run_for(500ms);
  all_of<Backup>(1);
  ASSERT_TRUE(serves(0));
  world_->inject(CutSite{0, true});
  world_->disk_faults().lose_site(1, Disks::kBackups);
  for (int starts = 0; starts < 5; ++starts) {
    world_->run_for(10s);
    all_of<Crash>(1);
    all_of<Restart>(1);
  }
  world_->inject(CutSite{2, false});
  EXPECT_FALSE(comes_to(1, wire::SITE_VOTES, wide_view_change(world_->config()) / 2));
  world_->inject(CutSite{0, false});
  EXPECT_TRUE(comes_to(1, wire::SITE_LEARNS));
  expect_one_history();
}

// The leader, and nobody else, hears nothing of the site that knows better.
TEST_F(LostSite, IsNotTalkedIntoVotingByALeaderThatLeavesAnAnswerOut) {
  make(test_cluster(3, 4));
  all_of<Crash>(2);
  world_->run_for(500ms);
  all_of<Backup>(1);
  ASSERT_TRUE(serves(0));
  world_->corrupt({{1, 0}}, std::make_unique<DeafToFirstSite>());
  world_->disk_faults().lose_site(1, Disks::kBackups);
  all_of<Restart>(2);
  ASSERT_TRUE(within(60s, [&] { return status(1).site_silence() != wire::SITE_ASKS; }));
  EXPECT_EQ(status(1).site_silence(), wire::SITE_LEARNS);
}

TEST_F(LostSite, DoesNotSayThatWhatItForgotNeverWas) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  world_->disk_faults().lose_site(1, Disks::kEmpty);
  ASSERT_TRUE(comes_to(1, wire::SITE_LEARNS));
  kv::Request request;
  request.add_commands()->add_args("DBSIZE");
  std::optional<Sequence> answered_at;
  world_->clients(1).query(request.SerializeAsString(),
                           [&](const Result<Bytes>&) { answered_at = status(1).sequence(); });
  ASSERT_TRUE(within(30s, [&] { return answered_at.has_value(); }));
  EXPECT_GT(*answered_at, 0U);
}

TEST_F(LostSite, IsNoneWhoseServersRestartOneAfterTheOther) {
  for (const auto& config : {test_cluster(3, 4), test_cluster(3, 3, LocalProtocol::kPaxos)}) {
    make(config);
    all_of<Crash>(2);  // a site that asked would wait for it
    for (ServerIndex server = 0; server < config.sites[1].servers.size(); ++server) {
      world_->inject(Crash{{1, server}});
      world_->inject(Restart{{1, server}});
      world_->run_for(500ms);
      EXPECT_EQ(status(1).site_silence(), wire::SITE_VOTES);
    }
  }
}

// From version 8 on, pace would replace this leader too.
TEST_F(LostSite, ReplacesALeaderThatStopsBeforeItHasOrderedTheAnswers) {
  for (const std::uint32_t version : {7U, kNewestRules}) {
    make(test_cluster(3, 4), 1, version);
    world_->stop_clients();
    world_->run_for(10s);
    const Sequence before = status(1).local_committed();
    all_of<Crash>(1);
    all_of<Restart>(1);
    ASSERT_TRUE(within(1s, [&] { return status(1).local_committed() > before; }));
    ASSERT_EQ(status(1).site_silence(), wire::SITE_ASKS);
    world_->inject(Crash{{1, 0}});
    EXPECT_TRUE(comes_to(1, wire::SITE_VOTES));
  }
}

// The leader site is lost when its proposal has reached two others, and its commit one.
TEST_F(LostSite, ThatAloneHasRaisedTheRulesIsAnsweredByTheOthers) {
  make(test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft), 1, 1);
  world_->stop_clients();
  world_->run_for(2s);
  const auto key = make_keys(world_->config(), Crypto::kIdeal, 1, 0, 1)->clients[0];
  wire::Update update;
  update.set_client(key->public_key());
  update.set_session(1ULL << 40);
  update.set_timestamp(1);
  update.set_raise_rules(2);
  wire::ClientMessage message;
  *message.mutable_update() =
      client::sign_update(world_->corruption().seal_of(0).domain, *key, update.SerializeAsString());
  world_->inject(Block{{{0, 0}}, {{3, 0}}});
  world_->machine({0, 0}).receive_from_client(
      999, key->public_key(), std::make_shared<const Bytes>(message.SerializeAsString()));
  world_->run_for(80ms);
  world_->inject(Block{{{0, 0}}, {{2, 0}}});
  world_->run_for(100ms);
  all_of<Crash>(0);
  world_->run_for(1s);
  ASSERT_EQ(status(1).rules(), 2U);
  world_->start_clients();
  EXPECT_TRUE(serves(3));
  EXPECT_EQ(status(3).rules(), 2U);
}

class SiteAmnesia : public LostSite, public testing::WithParamInterface<NamedCluster> {};

TEST_P(SiteAmnesia, AnEmptyLeaderSiteOfAnIdleClusterCountsAgain) {
  make(GetParam().config);
  world_->stop_clients();
  ASSERT_TRUE(world_->settle(10s));
  forget_and_learn(0, Disks::kEmpty);
  world_->start_clients();
  expect_to_count(0);
  expect_one_history();
}

TEST_P(SiteAmnesia, OldCopiesCountAgainAsOftenAsTheyArePutBack) {
  make(GetParam().config);
  all_of<Backup>(1);
  for (int times = 0; times < 2; ++times) {
    ASSERT_TRUE(serves(1));
    forget_and_learn(1, Disks::kBackups);
  }
  expect_to_count(1);
  expect_one_history();
}

TEST_P(SiteAmnesia, AnIntactSiteThatRestartsCountsThoughOthersAreGone) {
  make(GetParam().config);
  all_of<Crash>(1);
  all_of<Restart>(1);
  expect_to_count(1);
  expect_one_history();
}

INSTANTIATE_TEST_SUITE_P(
    Compositions, SiteAmnesia,
    testing::Values(NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                    NamedCluster{"PbftOverPbft",
                                 test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft)},
                    NamedCluster{"PaxosOverPaxos", test_cluster(3, 3, LocalProtocol::kPaxos)},
                    NamedCluster{"PaxosOverSingle", test_cluster(5, 1, LocalProtocol::kSingle)}),
    testing::PrintToStringParamName());

// One site after the other forgets; while it learns, any are cut off or restarted, so that views
// change.
class SiteAmnesiaSeeds : public LostSite, public testing::WithParamInterface<int> {
 protected:
  void disturb(Random& random) {
    const auto site = static_cast<SiteId>(random.below(sites()));
    random.below(2) == 0 ? all_of<Crash>(site) : world_->inject(CutSite{site, true});
    world_->run_for(random.between(10ms, 8s));
    world_->heal();
    world_->run_for(random.between(10ms, 2s));
  }
};

TEST_P(SiteAmnesiaSeeds, EachSiteInTurnUnderFaults) {
  const auto seed = static_cast<std::uint64_t>(GetParam());
  Random random(seed);
  const std::size_t count = 3 + seed % 3;
  make(test_cluster(count, 1, LocalProtocol::kSingle,
                    count == 4 ? WideProtocol::kPbft : WideProtocol::kPaxos),
       seed);
  SiteId site = 0;
  for (int losses = 0; losses < 3; ++losses) {
    site = static_cast<SiteId>(random.below(count));
    all_of<Backup>(site);
    ASSERT_TRUE(serves(site));
    disturb(random);
    world_->disk_faults().lose_site(site, random.below(2) == 0 ? Disks::kEmpty : Disks::kBackups);
    ASSERT_TRUE(comes_to(site, wire::SITE_LEARNS)) << losses;
    world_->run_for(random.between(10ms, 3s));
    disturb(random);
    ASSERT_TRUE(comes_to(site, wire::SITE_VOTES, 180s)) << losses;
  }
  expect_to_count(site);
  expect_one_history();
}

INSTANTIATE_TEST_SUITE_P(Seeds, SiteAmnesiaSeeds, testing::Range(1, 13));

}  // namespace
}  // namespace steward::sim
