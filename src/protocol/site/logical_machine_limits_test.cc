#include <gtest/gtest.h>

#include "protocol/site/testing/copied_sites.h"
#include "protocol/site/testing/sites.h"
#include "wire/wide_limits.h"

namespace steward::site {
namespace {

std::uint64_t too_many(const LogicalMachine& machine) {
  return machine.rejections().value("update: too many pending");
}

// Clients that offer more than the wide links carry: what waits is bounded in bytes too, and stays
// so at a server that has restored a snapshot, or the two would not go through the same states.
TEST(LogicalMachineLimits, LargeUpdatesThatWaitAreBounded) {
  const ClusterConfig config = testing::cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kPaxos);
  const testing::Keys keys = testing::make_keys(config);
  testing::RecordingApplication application;
  LogicalMachine machine(config, keys.domain, 0, nullptr, application);
  Sequence local = 0;
  const auto offer = [&](LogicalMachine& to, Sequence at) {
    const Bytes update = testing::signed_update(keys, *keys.client, at, 1, Bytes(1 << 20, 'u'));
    LmOutputs out;
    to.execute(at, *wire::make_batch({testing::event_of_update(update)}), out);
  };
  while (too_many(machine) == 0 && local < 100) offer(machine, ++local);
  EXPECT_EQ(local, config.ordering.wide_window + 8);  // 7 of a little more than 1 MiB may wait

  PageChanges changes;
  machine.collect(changes);
  std::map<PageKey, Bytes> pages;
  for (auto& [key, content] : changes) {
    if (content) pages[key] = *content;
  }
  testing::RecordingApplication other_application;
  LogicalMachine restored(config, keys.domain, 0, nullptr, other_application);
  ASSERT_TRUE(restored.load(pages));
  offer(restored, ++local);
  EXPECT_EQ(too_many(restored), 1U);
}

// Site 3 says to site 1 so many times in one event that it has nothing.
Bytes empty_statuses(testing::Sites& sites, std::uint64_t count) {
  wire::AgreementMessage body;
  body.mutable_status();
  wire::SiteData data;
  data.set_site(3);
  for (std::uint64_t i = 0; i < count; ++i) {
    wire::Leaf& leaf = *data.add_leaves();
    leaf.set_type(wire::LEAF_MESSAGE);
    leaf.set_destination(1);
    leaf.set_link_sequence(sites.machine(1).links().at(3).next_in() + i);
    leaf.set_body(body.SerializeAsString());
  }
  return testing::event(data);
}

TEST(LogicalMachineLimits, AFloodOfStatusesHasNoAnswersMadeInVain) {
  constexpr std::uint64_t kBatches = 3;
  testing::Sites sites(4, WideProtocol::kPbft);
  for (std::uint64_t session = 1; session <= kBatches; ++session) {
    sites.execute(0, {testing::event_of_update(sites.update(session))});
  }
  sites.deliver();
  const LogicalMachine& machine = sites.machine(1);
  ASSERT_EQ(machine.wide().committed, kBatches);
  for (std::uint64_t floods = 1; floods <= 2; ++floods) {
    const std::uint64_t before = machine.links().at(3).next_out();
    sites.execute(1, {empty_statuses(sites, 200)});
    EXPECT_EQ(machine.links().at(3).next_out() - before, 64U);
    // The rest of the answer that reached the limit.
    EXPECT_LT(machine.rejections().value("wide answer: too many"), floods * kBatches);
  }
}

// Each of these acknowledgements makes the link to site 0 resume and fall silent again.
TEST(LogicalMachineLimits, AByzantineSiteCannotHaveLateUpdatesRepeatedToOthers) {
  testing::Sites sites(4, WideProtocol::kPbft);
  for (SiteId site = 0; site < 4; ++site) {
    sites.execute(site, {testing::event_of_timeout(timer_of(SiteVote::kStart), 1)});
  }
  sites.deliver();
  sites.execute(1, {testing::event_of_update(sites.update(1))});
  const auto& links = sites.machine(1).links();
  const std::uint64_t before = links.at(2).next_out();
  for (int times = 0; times < 10; ++times) {
    wire::AckVector vector;
    vector.set_number(links.at(0).last_ack_number() + 1);
    vector.add_links()->set_site(1);
    vector.mutable_links(0)->set_cumulative(links.at(0).next_out() + 5);
    wire::SiteData data;
    data.add_leaves()->set_type(wire::LEAF_ACK);
    data.mutable_leaves(0)->set_body(vector.SerializeAsString());
    sites.execute(1, {testing::event(data)});
  }
  EXPECT_EQ(sites.machine(1).rejections().value("link: numbered anew"), 10U);
  EXPECT_EQ(links.at(2).next_out(), before);
}

TEST(LogicalMachineLimits, ACertificateThatIsTooLargeToShowAgainIsNotAdopted) {
  testing::Sites sites(4, WideProtocol::kPbft);
  wire::SiteData nested;
  nested.set_site(2);
  nested.add_leaves()->set_body(Bytes(limits::max_wide_certificate_bytes(sites.config) / 2, 'n'));
  wire::AgreementMessage body;
  body.mutable_stable_checkpoint()->add_proofs(nested.SerializeAsString());
  wire::SiteData data;
  data.set_site(3);
  wire::Leaf& leaf = *data.add_leaves();
  leaf.set_destination(1);
  leaf.set_link_sequence(1);
  leaf.set_body(body.SerializeAsString());
  sites.execute(1, {testing::event(data)});
  EXPECT_EQ(sites.machine(1).rejections().value("wide certificate: too large to show again"), 1U);
}

}  // namespace
}  // namespace steward::site
