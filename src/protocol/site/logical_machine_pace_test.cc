// These tests cover the logical machine's part in docs/protocols/pace.md#the-leader-site.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "protocol/site/logical_machine.h"
#include "protocol/site/site_vote.h"
#include "protocol/site/testing/sites.h"
#include "wire/bulk.h"

namespace steward::site {
namespace {

constexpr std::uint64_t kSlownessVote = timer_of(SiteVote::kSlowLeaderSite);

// This is one of four sites, of which site 0 leads.
struct PacedSite {
  explicit PacedSite(SiteId id, WideProtocol wide = WideProtocol::kPbft)
      : self(id), config(testing::cluster(4, 4, LocalProtocol::kPbft, wide)) {}

  LmOutputs execute(std::vector<Bytes> events) {
    LmOutputs out;
    machine.execute(machine.executed() + 1, *wire::make_batch(std::move(events)), out);
    return out;
  }
  Bytes update(std::uint64_t session, std::size_t bytes = 1) const {
    return testing::signed_update(keys, *keys.client, session, 1, Bytes(bytes, 'x'));
  }
  Bytes next_message(SiteId from, wire::LeafType type, const Bytes& body) const {
    wire::SiteData data;
    data.set_site(from);
    wire::Leaf& leaf = *data.add_leaves();
    leaf.set_type(type);
    leaf.set_destination(self);
    leaf.set_link_sequence(machine.links().at(from).next_in());
    leaf.set_body(body);
    return testing::event(data);
  }
  void hear_late(SiteId from, const Bytes& late) {
    execute({next_message(from, wire::LEAF_UPDATE, late)});
  }
  std::ptrdiff_t updates_to(SiteId site) const {
    return std::ranges::count(machine.links().at(site).unacknowledged(), wire::LEAF_UPDATE,
                              &blink::OutMessage::type);
  }

  const SiteId self;
  const ClusterConfig config;
  const testing::Keys keys = testing::make_keys(config);
  testing::RecordingApplication application;
  LogicalMachine machine{config, keys.domain, self, keys.directory->sites[self].site, application};
};

TEST(SlowLeaderSite, AVoteMakesTheSiteSuspectItAndAQuorumMakesItLeave) {
  PacedSite site(1);
  const std::uint64_t generation = site.machine.wide_agreement().slowness_vote().value();
  site.execute({testing::event_of_timeout(kSlownessVote, generation + 1)});
  EXPECT_FALSE(site.machine.wide().suspects);
  site.execute({testing::event_of_timeout(kSlownessVote, generation)});
  EXPECT_TRUE(site.machine.wide().suspects);
  EXPECT_EQ(site.machine.wide().view, 0U);
  EXPECT_FALSE(site.machine.armed(kSlownessVote, generation));
  wire::AgreementMessage body;
  body.mutable_status()->set_impatient(true);
  site.execute({site.next_message(2, wire::LEAF_MESSAGE, body.SerializeAsString())});
  EXPECT_EQ(site.machine.wide().view, 0U);
  body.mutable_status()->set_agreed_view(1);
  for (const SiteId from : {2U, 3U}) {
    site.execute({site.next_message(from, wire::LEAF_MESSAGE, body.SerializeAsString())});
  }
  EXPECT_EQ(site.machine.wide().view, 1U);
  EXPECT_FALSE(site.machine.wide_agreement().slowness_vote().has_value());
}

TEST(SlowLeaderSite, TheLeaderSiteItselfHasAVoteOnlySinceVersion9) {
  PacedSite site(0, WideProtocol::kPbft);
  EXPECT_TRUE(site.machine.wide_agreement().slowness_vote().has_value());
  site.application.set_rules(8);
  EXPECT_FALSE(site.machine.wide_agreement().slowness_vote().has_value());
}

TEST(SlowLeaderSite, ASmallLateUpdateOfAThirdSiteIsRelayedToItOnce) {
  PacedSite site(1);
  site.hear_late(0, site.update(1));
  site.hear_late(2, site.update(2, wire::kBulkBytes));
  EXPECT_EQ(site.updates_to(0), 0);
  for (const SiteId from : {2U, 2U, 3U}) site.hear_late(from, site.update(3));
  EXPECT_EQ(site.updates_to(0), 1);
  EXPECT_EQ(site.updates_to(2) + site.updates_to(3), 0);
}

TEST(SlowLeaderSite, NeitherVersion7NorWidePaxosOfVersion8VotesOrRelays) {
  PacedSite old(1);
  old.application.set_rules(7);
  PacedSite paxos(1, WideProtocol::kPaxos);
  paxos.application.set_rules(8);
  for (PacedSite* site : {&old, &paxos}) {
    EXPECT_FALSE(site->execute({testing::event_of_timeout(kSlownessVote, 1)}).signing.has_value());
    EXPECT_FALSE(site->machine.wide().suspects);
    site->hear_late(2, site->update(1));
    EXPECT_EQ(site->machine.pending_updates().size(), 1U);
    EXPECT_EQ(site->updates_to(0), 0);
  }
}

TEST(PacedMachine, ReportsTheBytesOfNewEventsOnly) {
  PacedSite site(1);
  const Bytes update = testing::event_of_update(site.update(1));
  const Bytes data = site.next_message(2, wire::LEAF_UPDATE, site.update(2));
  const LmOutputs out = site.execute({update, data, update, data});
  EXPECT_EQ(out.update_bytes, std::vector{update.size()});
  EXPECT_EQ(out.taken_bytes, data.size());
}

}  // namespace
}  // namespace steward::site
