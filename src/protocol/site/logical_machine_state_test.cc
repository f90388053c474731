// A site is away for longer than others keep for it what it misses.
#include <gtest/gtest.h>

#include <algorithm>

#include "protocol/site/machine_timers.h"
#include "protocol/site/site_vote.h"
#include "protocol/site/testing/copied_sites.h"

namespace steward::site {
namespace {

class StateOfOthers : public ::testing::Test {
 protected:
  void SetUp() override {
    for (Sequence n = 1; n <= kCheckpoint; ++n) {
      other_.execute(n, wire::make_batch({std::to_string(n)}));
    }
    show(kCheckpoint);
  }

  LmOutputs execute(const Bytes& event) {
    LmOutputs out;
    machine_.execute(machine_.executed() + 1, *wire::make_batch({event}), out);
    machine_.check_invariants();
    return out;
  }
  // Site 1 does.
  void show(Sequence sequence) {
    wire::AgreementMessage body;
    body.mutable_stable_checkpoint()->set_sequence(sequence);
    body.mutable_stable_checkpoint()->set_digest(other_.checkpoint().str());
    wire::SiteData data;
    data.set_site(1);
    wire::Leaf& leaf = *data.add_leaves();
    leaf.set_destination(0);
    leaf.set_link_sequence(++shown_);
    leaf.set_body(body.SerializeAsString());
    execute(testing::event(data));
  }
  // These servers say that it is here, or (kStateGone) nowhere.
  Bytes said(LmTimerId timer, const std::set<ServerIndex>& servers) const {
    for (const LmTimerArm& arm : machine_.armed_timers()) {
      if (arm.timer == timer) return testing::event_of_timeout(timer, arm.generation, servers);
    }
    return {};
  }
  Sequence wanted() const {
    return machine_.wanted_state() ? machine_.wanted_state()->certificate.sequence() : 0;
  }

  static constexpr Sequence kCheckpoint = 384;
  const ClusterConfig config_ = testing::cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kPaxos);
  const testing::Keys keys_ = testing::make_keys(config_);
  testing::RecordingApplication own_;
  testing::RecordingApplication other_;
  LogicalMachine machine_{config_, keys_.domain, 0, nullptr, own_};
  std::uint64_t shown_ = 0;
};

// The servers stop timing the leader for each timeout that the outputs name.
TEST_F(StateOfOthers, AVoteWithTooFewSignaturesDoesNotEndTheWaitForIt) {
  for (const SiteVote vote : {SiteVote::kStateHeld, SiteVote::kStateGone}) {
    EXPECT_TRUE(execute(said(timer_of(vote), {0, 3})).timeouts.empty());
  }
  EXPECT_EQ(execute(said(timer_of(SiteVote::kStateGone), {0, 1, 3})).timeouts.size(), 1U);
}

TEST_F(StateOfOthers, ComesInOnceAQuorumHoldsIt) {
  ASSERT_EQ(wanted(), kCheckpoint);
  const Bytes too_few = said(timer_of(SiteVote::kStateHeld), {0, 3});
  EXPECT_FALSE(machine_.installs(*wire::make_batch({too_few})));
  EXPECT_FALSE(execute(too_few).installed);
  const Bytes enough = said(timer_of(SiteVote::kStateHeld), {0, 1, 3});
  EXPECT_TRUE(machine_.installs(*wire::make_batch({enough})));
  own_.hold(other_);
  EXPECT_TRUE(execute(enough).installed);
  EXPECT_EQ(own_.checkpoint(), other_.checkpoint());
  EXPECT_EQ(machine_.wide().committed, kCheckpoint);
  EXPECT_EQ(wanted(), 0U);
  EXPECT_FALSE(execute(enough).installed);
}

TEST_F(StateOfOthers, ANewerOneIsTakenWhereNobodyGivesIt) {
  show(kCheckpoint + 128);
  EXPECT_EQ(wanted(), kCheckpoint);  // one at a time
  execute(said(timer_of(SiteVote::kStateGone), {1, 2}));
  EXPECT_EQ(wanted(), kCheckpoint);
  execute(said(timer_of(SiteVote::kStateGone), {1, 2, 3}));
  EXPECT_EQ(wanted(), 0U);
  EXPECT_EQ(machine_.wide().committed, 0U);
  show(kCheckpoint + 256);
  EXPECT_EQ(wanted(), kCheckpoint + 256);
}

TEST_F(StateOfOthers, IsStillWantedAfterARestart) {
  PageChanges changes;
  machine_.collect(changes);
  std::map<PageKey, Bytes> pages;
  for (const auto& [key, content] : changes) {
    if (content) pages[key] = *content;
  }
  LogicalMachine again(config_, keys_.domain, 0, nullptr, own_);
  ASSERT_TRUE(again.load(pages));
  again.check_invariants();
  ASSERT_TRUE(again.wanted_state().has_value());
  EXPECT_EQ(again.wanted_state()->certificate.sequence(), kCheckpoint);
  EXPECT_EQ(again.wanted_state()->from, 1U);
}

TEST(SiteAway, ItsLinkFallsSilentUntilTheSkipHasCome) {
  ClusterConfig config = testing::cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kPaxos);
  config.ordering.link_queue_bytes = 20'000;
  testing::Sites sites(3, WideProtocol::kPaxos, config);
  const auto pruned = [&] { return sites.machine(0).rejections().value("link: pruned") > 0; };
  std::uint64_t session = 0;
  for (int step = 0; step < 60; ++step) {  // site 2 hears nothing
    std::vector<Bytes> items = sites.events_from_to(1, 0);
    for (int i = 0; i < 10; ++i) items.push_back(testing::event_of_update(sites.update(++session)));
    sites.execute(0, items);
    sites.execute(1, sites.events_from_to(0, 1));
    if (step < 30) continue;
    EXPECT_TRUE(step > 33 || !pruned()) << step;
    sites.expire(0, kLinkTimer | 2);
  }
  const auto& cut = sites.machine(0).links().at(2);
  EXPECT_TRUE(pruned());
  EXPECT_TRUE(cut.silent());
  EXPECT_EQ(cut.unacknowledged().size(), 1U);
  const std::uint64_t all = cut.next_out();
  sites.renew(0);
  sites.execute(2, sites.events_from_to(0, 2));
  EXPECT_EQ(sites.machine(2).links().at(0).next_in(), all);
  EXPECT_FALSE(sites.machine(2).rejections().value("site data: gap") > 0);
  sites.expire(2, kAckTimer);
  sites.execute(0, sites.events_from_to(2, 0));
  EXPECT_EQ(sites.machine(0).links().at(2).acknowledged(), all - 1);
  ASSERT_FALSE(cut.silent());
  const auto says_where_it_stands = [](const blink::OutMessage& message) {
    wire::AgreementMessage body;
    return body.ParseFromString(message.body) && body.has_status();
  };
  const auto& said = cut.unacknowledged();
  EXPECT_TRUE(std::any_of(said.begin(), said.end(), says_where_it_stands));
}

}  // namespace
}  // namespace steward::site
