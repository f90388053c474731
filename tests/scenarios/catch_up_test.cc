// A site returns from a long absence, and catches up while the load goes on
// (docs/protocols/catch-up.md). The links are slow, so that a small state takes long to cross them.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "returning_site.h"
#include "sim/attacks/attacks.h"

namespace steward::sim {
namespace {

constexpr SiteId kReturningSite = 2;
constexpr ServerId kReturningServer{kReturningSite, 0};
constexpr std::uint64_t kSlowLinkBytesPerS = 500'000;

// The clients are in site 0, which leads at first, unless `site` says otherwise.
struct WriteLoad {
  std::string name = {};
  std::uint32_t percent = 50;  // of a link. With 0, each client writes as fast as it can.
  std::uint64_t keys = 0;      // They are overwritten at random. With 0, each key is new.
  bool accounts = false;
  WideProtocol wide = WideProtocol::kPaxos;
  std::size_t value_bytes = 16'000;
  std::uint32_t clients = 64;  // Each has at most one write under way.
  SiteId site = 0;
  bool has_trusted_leader = false;
  bool has_small_batches = false;  // of one write each
};
void PrintTo(const WriteLoad& load, std::ostream* out) { *out << load.name; }

class CatchUp : public ReturningSiteCase {
 protected:
  using Lost = std::function<bool(ServerId from, const wire::Envelope& envelope)>;

  static constexpr Sequence kInterval = 64;

  void make(const WriteLoad& load, LocalProtocol local = LocalProtocol::kPbft) {
    load_ = load;
    ClusterConfig config = cluster_around(kReturningSite, local, load.wide);
    if (load.has_trusted_leader)
      config.sites[0] = cluster_around(0, LocalProtocol::kTrusted).sites[0];
    config.topology.wide.rate_bits_per_s = 8 * kSlowLinkBytesPerS;
    config.ordering.wide_checkpoint_interval = kInterval;
    if (load.wide == WideProtocol::kSteward) config.ordering.checkpoint_interval = kInterval;
    if (load.has_small_batches) config.ordering.max_batch_items = 1;
    config.accountability.enabled = load.accounts;
    WorldOptions options;
    options.workload.users = load.clients;  // They never start, but leave room for these writes.
    world_ = *World::make(config, options);
    world_->network().lose([this](ServerId from, ServerId to, const Bytes& frame) {
      wire::Envelope envelope;
      if (to.site != kReturningSite || from.site == to.site || !envelope.ParseFromString(frame)) {
        return false;
      }
      if (lost_ && lost_(from, envelope)) return true;
      if (is_back_ && envelope.kind() == wire::KIND_STATE) state_bytes_ += frame.size();
      if (is_back_ && envelope.kind() == wire::KIND_SITE_DATA) order_bytes_ += frame.size();
      return false;
    });
  }
  void start_writing() {
    for (std::uint32_t i = 0; i < (load_.percent == 0 ? load_.clients : 1); ++i) write();
  }
  void set_load(std::uint32_t percent) { load_.percent = percent; }
  // The site is away until the others have dropped the messages that it has missed.
  void miss_and_return() {
    ASSERT_TRUE(acknowledges(kReturningSite));
    world_->inject(CutSite{kReturningSite, true});
    start_writing();
    world_->run_for(2s);
    const Mark before = mark();
    ASSERT_TRUE(within(120s, [this] {
      if (load_.wide == WideProtocol::kSteward) return world_->checker().agreed() > 6 * kInterval;
      return world_->checker().agreed() > 3 * kInterval + 16 &&
             counted({0, 0}, "machine.link: pruned") > 0;
    }));
    usual_rate_ = rate_since(before);
    ASSERT_TRUE(acknowledges(load_.site));
    world_->inject(CutSite{kReturningSite, false});
    is_back_ = true;
    returned_ = mark();
    (void)take_probe_counts();
  }
  // The links keep what the site has missed.
  void miss_briefly(Duration outage) {
    ASSERT_TRUE(acknowledges(kReturningSite));
    world_->inject(CutSite{kReturningSite, true});
    start_writing();
    world_->run_for(outage);
    world_->inject(CutSite{kReturningSite, false});
  }
  // Afterwards the site has a backlog and a part of the state.
  void reach_middle_of_fetch() {
    ASSERT_NO_FATAL_FAILURE(miss_and_return());
    ASSERT_TRUE(within(60s, [this] {
      const wire::StatusReply now = status(kReturningServer);
      const ServerId holder{kReturningSite, world_->config().sites[kReturningSite].first_holder()};
      return now.backlog().is_fetching() && now.backlog().bytes() > 0 &&
             status(holder).transfer().fetched_bytes() > 1'000'000;
    }));
  }

  // It notes the last state that the site fetches.
  testing::AssertionResult catches_up(Duration bound = 180s) {
    const auto is_near = [this](ServerId id) {
      Machine& machine = world_->machine(id);
      return machine.is_corrupt() ||
             (machine.running() && machine.server().executed() + 16 > world_->checker().agreed());
    };
    const std::vector<ServerId> servers = members_of(kReturningSite);
    return within(
        bound,
        [&] {
          const wire::BacklogStatus backlog = status(kReturningServer).backlog();
          if (backlog.is_fetching()) fetched_checkpoint_ = backlog.executed();
          return std::ranges::all_of(servers, is_near) && vote(servers);
        },
        200ms);
  }
  void expect_clients_to_keep_three_quarters() {
    const double share = rate_since(returned_) / usual_rate_;
    RecordProperty("catch_up_ms", std::to_string((world_->now() - returned_.at) / 1ms));
    RecordProperty("share_of_rate", std::to_string(share));
    RecordProperty("copies_of_state", std::to_string(copies()));
    const auto written = static_cast<double>((answered_ - returned_.answered) * load_.value_bytes);
    RecordProperty("copies_of_batches",
                   std::to_string(static_cast<double>(order_bytes_) / written));
    EXPECT_GE(share, 0.75);
  }
  // How often the values that differ in the fetched state have crossed the wide area.
  double copies() const {
    const auto differ = std::ranges::count_if(
        first_written_, [this](const auto& key) { return key.second <= fetched_checkpoint_; });
    return static_cast<double>(state_bytes_) /
           (static_cast<double>(differ) * static_cast<double>(load_.value_bytes));
  }
  // The load ends first, because the site that is lost here has to catch up afterwards.
  void expect_to_count(SiteId lost = 1) {
    is_writing_ = false;
    expect_to_stand_in_for(lost, kReturningSite);
  }

  Lost lost_;  // It is asked about the frames from other sites to the returning one.

 private:
  struct Mark {
    Duration at{0};
    std::uint64_t answered = 0;
  };
  Mark mark() const { return {world_->now(), answered_}; }
  double rate_since(const Mark& then) const {
    return static_cast<double>(answered_ - then.answered) / to_ms(world_->now() - then.at);
  }

  void write() {
    if (!is_writing_) return;
    if (load_.percent > 0) {
      const auto gap_us = load_.value_bytes * 100'000'000 / (kSlowLinkBytesPerS * load_.percent);
      world_->after(Duration(gap_us), [this] { write(); });
      if (asked_ - answered_ >= load_.clients) return;
    }
    const std::uint64_t key = load_.keys == 0 ? asked_ : random_.below(load_.keys);
    std::string value = std::to_string(asked_++);
    value.resize(load_.value_bytes, 'v');
    const auto done = [this, key](const Result<Bytes>& result) {
      EXPECT_TRUE(result.ok());
      ++answered_;
      first_written_.try_emplace(key, world_->checker().agreed());
      if (load_.percent == 0) world_->after(Duration(0), [this] { write(); });
    };
    world_->clients(load_.site).submit(request_of({"SET", std::to_string(key), value}), done);
  }

  WriteLoad load_;
  Random random_{1};
  bool is_writing_ = true;
  bool is_back_ = false;
  std::uint64_t asked_ = 0;
  std::uint64_t answered_ = 0;
  double usual_rate_ = 0;
  Mark returned_;
  std::map<std::uint64_t, Sequence> first_written_;  // by key, at or just after its batch
  Sequence fetched_checkpoint_ = 0;
  std::uint64_t state_bytes_ = 0;
  std::uint64_t order_bytes_ = 0;
};

// --- without further faults

class UnderLoad : public CatchUp, public testing::WithParamInterface<WriteLoad> {};

INSTANTIATE_TEST_SUITE_P(
    CatchUp, UnderLoad,
    testing::Values(WriteLoad{"NewKeys50", 50}, WriteLoad{"NewKeys90", 90},
                    WriteLoad{"Overwrites50", 50, 200}, WriteLoad{"Overwrites90", 90, 200},
                    WriteLoad{"Accountability50", 50, 200, true},
                    WriteLoad{"Accountability90", 90, 200, true},
                    WriteLoad{"WidePbft50", 50, 0, false, WideProtocol::kPbft},
                    WriteLoad{"WidePbft90", 90, 200, false, WideProtocol::kPbft}),
    testing::PrintToStringParamName());

TEST_P(UnderLoad, TheSiteInstallsOneStateAndTheOthersKeepTheirRate) {
  make(GetParam());
  ASSERT_NO_FATAL_FAILURE(miss_and_return());
  ASSERT_TRUE(catches_up());
  EXPECT_EQ(counted(kReturningServer, "machine.wide state: installed"), 1U) << describe();
  expect_clients_to_keep_three_quarters();
  expect_to_count();
}

class CopiesThatCross : public UnderLoad {};

INSTANTIATE_TEST_SUITE_P(
    CatchUp, CopiesThatCross,
    testing::Values(WriteLoad{"NewKeys50", 50}, WriteLoad{"Overwrites90", 90, 200},
                    WriteLoad{"WidePbft50", 50, 0, false, WideProtocol::kPbft}),
    testing::PrintToStringParamName());

TEST_P(CopiesThatCross, AreAtMostOnePointThree) {
  make(GetParam());
  ASSERT_NO_FATAL_FAILURE(miss_and_return());
  ASSERT_TRUE(catches_up());
  EXPECT_GE(copies(), 0.9);
  EXPECT_LE(copies(), 1.3);
}

class FullLink : public UnderLoad {};

// Small messages overtake the state on a link, and large ones queue with it.
INSTANTIATE_TEST_SUITE_P(
    CatchUp, FullLink,
    testing::Values(WriteLoad{"SmallValues", 0, 100, false, WideProtocol::kPaxos, 16'000, 16},
                    WriteLoad{"LargeValues", 0, 16, false, WideProtocol::kPaxos, 100'000, 8},
                    WriteLoad{"TrustedLeader", 0, 16, false, WideProtocol::kPaxos, 100'000, 8, 0,
                              true}),
    testing::PrintToStringParamName());

TEST_P(FullLink, OfTheOnlySourceCarriesTheStateBecauseOfTheBrake) {
  make(GetParam(), LocalProtocol::kSingle);
  lost_ = [](ServerId from, const wire::Envelope& envelope) {
    return from.site != 0 && envelope.kind() == wire::KIND_STATE;
  };
  ASSERT_NO_FATAL_FAILURE(miss_and_return());
  ASSERT_TRUE(catches_up());
  EXPECT_GT(take_probe_counts().at("leader site slows its clients for a site that catches up"), 0U);
  expect_clients_to_keep_three_quarters();
}

class LongQueue : public CatchUp, public testing::WithParamInterface<WriteLoad> {};

INSTANTIATE_TEST_SUITE_P(
    CatchUp, LongQueue,
    testing::Values(WriteLoad{"SmallValues", 80, 16, false, WideProtocol::kPaxos, 50'000},
                    WriteLoad{"LargeValues", 80, 16, false, WideProtocol::kPaxos, 200'000}),
    testing::PrintToStringParamName());

// The link needs many timeouts for its queue, and each new pair would repeat what is in flight.
TEST_P(LongQueue, DrainsWithoutFurtherChangesOfThePair) {
  make(GetParam());
  ASSERT_NO_FATAL_FAILURE(miss_briefly(GetParam().value_bytes < 100'000 ? 8s : 24s));
  const auto peer = [this] { return status({0, 0}).links(1).peer(); };
  world_->run_for(6s);
  const std::uint32_t settled = peer();
  EXPECT_FALSE(within(20s, [&] { return peer() != settled; }));
  EXPECT_TRUE(catches_up(120s));
  EXPECT_EQ(counted(kReturningServer, "machine.wide state: installed"), 0U);
}

// --- with faults during the fetch

WriteLoad half_load() { return {"", 50, 200}; }

TEST_F(CatchUp, SurvivesPowerCutsOfTheFetchingSite) {
  make(half_load());
  ASSERT_NO_FATAL_FAILURE(reach_middle_of_fetch());
  cut_power(members_of(kReturningSite), 1s);
  const auto has_installed = [this] {
    return world_->machine(kReturningServer).server().executed() > kInterval;
  };
  ASSERT_TRUE(within(180s, has_installed, 1ms));
  cut_power(members_of(kReturningSite));
  ASSERT_TRUE(catches_up());
  expect_to_count();
}

TEST_F(CatchUp, SurvivesAPowerCutOfAllSources) {
  make(half_load());
  ASSERT_NO_FATAL_FAILURE(reach_middle_of_fetch());
  cut_power({{0, 0}, {1, 0}}, 1s);
  ASSERT_TRUE(catches_up());
  expect_to_count();
}

// The server has to get the backlog from its own site.
TEST_F(CatchUp, SurvivesTheLossOfADiskInTheFetchingSite) {
  make(half_load());
  ASSERT_NO_FATAL_FAILURE(reach_middle_of_fetch());
  world_->inject(Wipe{{kReturningSite, 1}});
  world_->inject(Restart{{kReturningSite, 1}});
  ASSERT_TRUE(catches_up());
  expect_to_count();
}

TEST_F(CatchUp, SurvivesAServerOfItsSiteThatGivesWrongRanges) {
  make(half_load());
  world_->corrupt({{kReturningSite, 1}}, lie_in_transfer());
  ASSERT_NO_FATAL_FAILURE(miss_and_return());
  ASSERT_TRUE(catches_up());
  expect_to_count();
}

TEST_F(CatchUp, SurvivesAServerOfItsSiteThatWithholdsRangesAndMessages) {
  make(half_load());
  std::vector<StrategyPtr> strategies;
  strategies.push_back(withhold_state());
  strategies.push_back(withhold_site_data());
  world_->corrupt({{kReturningSite, 1}}, std::move(strategies));
  ASSERT_NO_FATAL_FAILURE(miss_and_return());
  ASSERT_TRUE(catches_up());
  expect_to_count();
}

// No quorum is left until the site has caught up.
TEST_F(CatchUp, SurvivesTheLossOfTheLeaderSite) {
  WriteLoad load = half_load();
  load.site = 1;
  make(load);
  ASSERT_NO_FATAL_FAILURE(reach_middle_of_fetch());
  world_->inject(Crash{{0, 0}});
  ASSERT_TRUE(catches_up());
  ASSERT_TRUE(acknowledges(kReturningSite));
  expect_acknowledged_writes_at(kReturningSite);
}

// The backlog spans the change of view.
TEST_F(CatchUp, SurvivesAChangeOfTheLeaderSite) {
  WriteLoad load = half_load();
  load.site = 1;
  make(load);
  ASSERT_NO_FATAL_FAILURE(reach_middle_of_fetch());
  world_->inject(CutSite{0, true});
  ASSERT_TRUE(within(30s, [this] { return status({1, 0}).wide_view() > 0; }));
  world_->inject(CutSite{0, false});
  ASSERT_TRUE(catches_up());
  expect_to_count(0);
}

TEST_F(CatchUp, SurvivesAChangeOfEpoch) {
  make(half_load());
  world_->reconfigurer();
  ASSERT_NO_FATAL_FAILURE(reach_middle_of_fetch());
  lost_ = [](ServerId /*from*/, const wire::Envelope& envelope) {
    return envelope.kind() == wire::KIND_STATE;
  };
  ASSERT_TRUE(begins_next_epoch());
  lost_ = nullptr;
  ASSERT_LT(status(kReturningServer).sequence() + 32, world_->checker().agreed());
  ASSERT_TRUE(catches_up());
  expect_to_count();
}

// --- with trusted nodes

class TrustedUnderLoad : public UnderLoad {};

INSTANTIATE_TEST_SUITE_P(CatchUp, TrustedUnderLoad,
                         testing::Values(WriteLoad{"NewKeys50", 50}, WriteLoad{"NewKeys90", 90},
                                         WriteLoad{"Overwrites90", 90, 200},
                                         WriteLoad{"WidePbft90", 90, 200, false,
                                                   WideProtocol::kPbft}),
                         testing::PrintToStringParamName());

TEST_P(TrustedUnderLoad, TheSiteInstallsOneStateAndTheOthersKeepTheirRate) {
  make(GetParam(), LocalProtocol::kTrusted);
  ASSERT_NO_FATAL_FAILURE(miss_and_return());
  ASSERT_TRUE(catches_up(60s));
  EXPECT_EQ(counted(kReturningServer, "machine.wide state: installed"), 1U) << describe();
  expect_clients_to_keep_three_quarters();
  expect_to_count();
}

class TrustedCatchUp : public CatchUp {
 protected:
  // The members 0 to 2 are the nodes, and 3 to 5 the executors.
  static std::vector<ServerId> three_from(ServerIndex first) {
    return {{kReturningSite, first}, {kReturningSite, first + 1}, {kReturningSite, first + 2}};
  }
  testing::AssertionResult nodes_install() {
    return within(
        60s, [this] { return world_->machine(kReturningServer).server().executed() > kInterval; },
        1ms);
  }
};

// The site needs only one state, because it keeps its backlog throughout.
TEST_F(TrustedCatchUp, SurvivesRestartsOfNodesAndExecutorsAndTheLossOfADisk) {
  make({"", 90}, LocalProtocol::kTrusted);
  ASSERT_NO_FATAL_FAILURE(reach_middle_of_fetch());
  const Sequence wanted = status(kReturningServer).backlog().executed();
  cut_power(three_from(0));
  world_->run_for(1s);
  cut_power(three_from(3));
  world_->inject(Wipe{{kReturningSite, 1}});
  world_->inject(Restart{{kReturningSite, 1}});
  ASSERT_TRUE(within(10s, [this] { return status({kReturningSite, 1}).backlog().bytes() > 0; }));
  ASSERT_TRUE(nodes_install());
  cut_power(three_from(3), 1s);
  EXPECT_EQ(status(kReturningServer).backlog().executed(), wanted + 2 * kInterval) << describe();
  cut_power(three_from(0));
  // The leader's link pauses after each cut of the nodes. Under the full load, the queue that grows
  // meanwhile can by itself make the site fetch again (docs/protocols/catch-up.md#limits).
  set_load(25);
  ASSERT_TRUE(catches_up(60s));
  EXPECT_EQ(counted(kReturningServer, "machine.wide state: behind what others keep"), 0U)
      << describe();
  expect_to_count();
}

// The load is high enough that the nodes cannot execute their whole backlog without the executors.
TEST_F(TrustedCatchUp, TakesANewerStateIfTheExecutorsLoseTheInstalledOne) {
  make({"", 70}, LocalProtocol::kTrusted);
  ASSERT_NO_FATAL_FAILURE(miss_and_return());
  ASSERT_TRUE(nodes_install());
  strike<Wipe>(three_from(3));
  // The sources forget the wish when they restart, and the state when they have gone on.
  cut_power({{0, 0}, {1, 0}});
  const Sequence agreed = world_->checker().agreed();
  ASSERT_TRUE(within(60s, [&] { return world_->checker().agreed() > agreed + 4 * kInterval; }));
  strike<Restart>(three_from(3));
  ASSERT_TRUE(catches_up(120s));
  EXPECT_EQ(counted(kReturningServer, "machine.backlog: the executors do not follow"), 1U)
      << describe();
  expect_to_count();
}

// --- under the Steward protocol, where each server keeps a backlog of its own

class StewardCatchUp : public CatchUp {
 protected:
  // Only one site supplies the state, over the link that also carries the batches.
  void make_with_one_source(std::uint32_t percent) {
    make({"", percent, 0, false, WideProtocol::kSteward});
    lost_ = [](ServerId from, const wire::Envelope& envelope) {
      return from.site != 0 && envelope.kind() == wire::KIND_STATE;
    };
  }
  // How many states the servers have installed since the site has returned.
  static std::uint64_t installations() {
    return take_probe_counts()["server of Steward installs a snapshot"];
  }
};

TEST_F(StewardCatchUp, EachServerInstallsOneStateAtHalfLoad) {
  make_with_one_source(50);
  ASSERT_NO_FATAL_FAILURE(miss_and_return());
  ASSERT_TRUE(catches_up(60s));
  EXPECT_EQ(installations(), 4U);
  expect_clients_to_keep_three_quarters();
  expect_to_count();
}

TEST_F(StewardCatchUp, EachServerInstallsOneStateAtNineTenthsOfTheLink) {
  make({"", 90, 0, false, WideProtocol::kSteward});
  ASSERT_NO_FATAL_FAILURE(miss_and_return());
  ASSERT_TRUE(catches_up(40s));
  EXPECT_EQ(installations(), 4U);
  expect_clients_to_keep_three_quarters();
  EXPECT_LE(copies(), 1.3);
  expect_to_count();
}

// The others still have the batches that the site has missed, but those reach beyond its window.
TEST_F(StewardCatchUp, NeedsNoStateAfterAShortOutageOnABusyLink) {
  make({"", 80, 16, false, WideProtocol::kSteward});
  ASSERT_NO_FATAL_FAILURE(miss_briefly(3s));
  (void)take_probe_counts();
  ASSERT_TRUE(catches_up(15s));
  EXPECT_EQ(installations(), 0U);
}

// The gap is within the window. With a copy for each server, the site would receive more than twice
// the bytes that were written.
TEST_F(StewardCatchUp, SharesItsRequestsAfterAShortOutageAtHalfLoad) {
  make({"", 50, 16, false, WideProtocol::kSteward});
  ASSERT_NO_FATAL_FAILURE(miss_briefly(1s));
  std::size_t received = 0;
  lost_ = [&received](ServerId /*from*/, const wire::Envelope& envelope) {
    received += envelope.ByteSizeLong();
    return false;
  };
  world_->run_for(8s);
  lost_ = nullptr;
  const std::size_t written = 9 * kSlowLinkBytesPerS / 2;
  EXPECT_LT(received, 2 * written);
  EXPECT_TRUE(catches_up(1s));
}

// A queue forms while the site's link is slow, and afterwards the new Proposals keep the link full.
TEST_F(StewardCatchUp, DrainsAFullLinkBecauseOfTheBrake) {
  make({.percent = 0, .keys = 16, .wide = WideProtocol::kSteward, .has_small_batches = true});
  ASSERT_TRUE(acknowledges(kReturningSite));
  start_writing();
  for (const std::uint32_t times_slower : {4U, 1U}) {
    for (const ServerId id : members_of(kReturningSite))
      world_->inject(SlowLinks{id, times_slower});
    world_->run_for(3s);
  }
  ASSERT_TRUE(catches_up(30s));
  for (const ServerId id : members_of(0)) EXPECT_EQ(status(id).local_view(), 0U) << describe();
}

// The backlogs are lost, and the next ones have to do.
TEST_F(StewardCatchUp, SurvivesPowerCutsOfTheRepresentativeAndOfTheSite) {
  make({"", 90, 0, false, WideProtocol::kSteward});
  ASSERT_NO_FATAL_FAILURE(reach_middle_of_fetch());
  cut_power({kReturningServer}, 1s);
  world_->run_for(3s);
  cut_power(members_of(kReturningSite), 1s);
  ASSERT_TRUE(catches_up(90s));
  expect_clients_to_keep_three_quarters();
  expect_to_count();
}

// --- with a leader site that neglects the returning one

// The parameter says for how much of each second the leader site's frames arrive.
class NeglectedSite : public CatchUp, public testing::WithParamInterface<int> {};

INSTANTIATE_TEST_SUITE_P(CatchUp, NeglectedSite, testing::Values(0, 100),
                         testing::PrintToStringParamName());

TEST_P(NeglectedSite, GetsTheBatchesFromTheOthersUnderWidePbft) {
  WriteLoad load = half_load();
  load.wide = WideProtocol::kPbft;
  make(load);
  ASSERT_NO_FATAL_FAILURE(miss_and_return());
  lost_ = [this](ServerId from, const wire::Envelope& /*envelope*/) {
    return from.site == 0 && world_->now() % 1s >= GetParam() * 1ms;
  };
  const auto installed = [this] {
    return counted(kReturningServer, "machine.wide state: installed");
  };
  ASSERT_TRUE(within(60s, [&] { return installed() > 0; }));
  const Sequence agreed = world_->checker().agreed();
  ASSERT_TRUE(within(30s, [&] { return status(kReturningServer).sequence() >= agreed; }));
  EXPECT_EQ(installed(), 1U);
  // A site that does not hear the leader keeps lagging (docs/protocols/sites.md#limits).
  lost_ = nullptr;
  ASSERT_TRUE(catches_up());
  expect_clients_to_keep_three_quarters();
  expect_to_count();
}

}  // namespace
}  // namespace steward::sim
